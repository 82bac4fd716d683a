import type { KeyValueStore } from '@hearsay/kv'
import { commonReport } from '@hearsay/kv/internal'
import { plaintextWarning } from 'hearsay/internal'
import { keyId } from '../../configuration/key.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import { MemberChangeLog } from './change-log.ts'
import { EventLoopDelay } from './event-loop-delay.ts'
import type { FailureTracker } from './failure-tracker.ts'
import type { GoExampleWriters } from './go-example-writers.ts'
import { KeyMismatches } from './key-mismatches.ts'
import { detectLaunch } from './launch.ts'
import { NameConflicts } from './name-conflicts.ts'
import type { OwnProblems } from './own-problems.ts'
import { maxReportedFailures, maxRoundTrips, type Report } from './report.ts'
import { TcpOnly } from './tcp-only.ts'

export interface ReporterParts {
  readonly list: AgentMemberlist
  readonly failures: FailureTracker
  readonly store: KeyValueStore
  /**
   * The agent's own problems. A temporary agent (visitor) reports none, because it exits when its
   * command ends.
   */
  readonly problems?: OwnProblems | undefined
  readonly dataDir?: string | undefined
  readonly isDataGone: () => boolean
  readonly copyOf?: () => string | undefined
  readonly http: () => string | undefined
  readonly hasTls?: boolean
  readonly goExampleWriters?: Pick<GoExampleWriters, 'names'>
}

/** Monitors this agent, and builds the report that it sends to other members for diagnosis. */
export class Reporter implements Disposable {
  readonly changes: MemberChangeLog
  private readonly nameConflicts: NameConflicts
  private readonly parts: ReporterParts
  readonly keyMismatches: KeyMismatches
  private readonly tcpOnly: TcpOnly
  private readonly delay = new EventLoopDelay()
  private readonly startedAt = performance.now()
  private readonly launch = detectLaunch()

  constructor(parts: ReporterParts) {
    this.parts = parts
    this.changes = new MemberChangeLog(parts.list)
    this.keyMismatches = new KeyMismatches(parts.list)
    this.nameConflicts = new NameConflicts(parts.list)
    this.tcpOnly = new TcpOnly(parts.list)
  }

  [Symbol.dispose](): void {
    this.nameConflicts[Symbol.dispose]()
    this.delay[Symbol.dispose]()
  }

  /**
   * Updates the parts of the report that need a port probe: name conflicts and blocked ports. Never
   * rejects.
   */
  async probe(): Promise<void> {
    await Promise.all([this.nameConflicts.probe(), this.parts.problems?.blockedPorts.probe()])
  }

  report(): Report {
    const { http, list, failures, store } = this.parts
    const now = Date.now()
    const others = list.members.filter(({ local }) => !local)
    const failed = failures.failed
    const { refusal } = store
    const { full } = store.stats()
    const suspectOrLeft = list.allMembers.filter(
      ({ state }) => state === 'suspect' || state === 'left',
    )
    const heard = (name: string) => {
      const at = failures.heardAt(name)
      return at === undefined ? {} : { heardMs: Math.max(0, now - at) }
    }
    const sees: Report['sees'] = [
      ...suspectOrLeft.map(({ name, since, state, suspicion }) => ({
        name,
        state: state === 'left' ? state : ('suspect' as const),
        sinceMs: Math.max(0, now - since),
        ...(suspicion !== undefined && { by: suspicion.from.slice(0, 64) }),
        ...heard(name),
      })),
      ...failed.map(({ name, since = '', lastSeen }) => ({
        name,
        state: 'failed' as const,
        sinceMs: Math.max(0, now - Date.parse(since)),
        ...(lastSeen !== undefined && { heardMs: Math.max(0, now - Date.parse(lastSeen)) }),
      })),
    ]
    const knows = [...list.allMembers, ...failed].map(({ name }) => name)
    return {
      ...commonReport({ now, sees, knows, keyIds: list.keyring?.keys.map(keyId) }),
      uptimeMs: performance.now() - this.startedAt,
      problems: this.parts.problems?.report(),
      ...(http() !== undefined && { http: http() }),
      ...(this.parts.hasTls === true && { tls: true }),
      runs: this.launch,
      roundTrips:
        others.length < maxRoundTrips
          ? others.flatMap(({ name }) => {
              const roundTripMs = list.member(name)?.roundTripMs
              return roundTripMs === undefined ? [] : [[name, roundTripMs] as [string, number]]
            })
          : [],
      lost: failed.slice(-maxReportedFailures),
      flapping: this.changes.flapping(),
      tcpOnly: this.tcpOnly.report(),
      ...(list.nameTakenBy !== undefined && {
        nameTakenBy: `${list.nameTakenBy.host}:${list.nameTakenBy.port}`,
      }),
      ...((refusal !== undefined || full) && {
        store: {
          isFull: refusal === undefined,
          text: refusal?.message ?? 'It holds as much as --kv-max-bytes allows.',
          path: this.parts.dataDir,
        },
      }),
      allowsPlaintext: Boolean(list.keyring?.size && plaintextWarning(list.settings)),
      isCertificateExpired: list.internal.isCertificateExpired,
      goExampleWriters: this.parts.goExampleWriters?.names,
      overloadMs: this.delay.overloadMs,
      ...(this.parts.isDataGone() && { isDataGone: true }),
      copyOf: this.parts.copyOf?.(),
      namesakes: this.nameConflicts.report(),
      strangers: this.keyMismatches.report(({ host, lastAt, ports }) => {
        // Return when the sender of the wrong key or label last answered a probe. An answer after
        // the warning shows that the mismatch is fixed. TCP source ports are random, so the port
        // may not identify the sender. Any member on that host therefore counts too, if it has
        // joined or changed state since the warning.
        const there = others.filter(
          (other) => other.host === host && (ports.includes(other.port) || other.since > lastAt),
        )
        return Math.max(0, ...there.map(({ name }) => failures.heardAt(name) ?? 0))
      }),
    }
  }
}
