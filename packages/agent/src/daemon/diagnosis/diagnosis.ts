import { REPORT } from '@hearsay/kv/internal'
import type { Overview } from 'hearsay'
import { anything, type Inspector, isApplicationProcess, isVisitor } from 'hearsay/internal'
import type { ChangesJson, ViewJson } from '../../contract/diagnosis-schemas.ts'
import type { KeysJson, MemberJson } from '../../contract/schemas.ts'
import type { Peers } from '../network/links.ts'
import { reportedChangesSchema } from './change-log.ts'
import { withDemoRestarts } from './demo-members.ts'
import { handshake } from './handshake.ts'
import { PortProbe, type Reachability } from './port-probe.ts'
import { type Report, reportSchema } from './report.ts'
import { Reporter, type ReporterParts } from './reporter.ts'
import { knownMembers, type MemberInfo, type Snapshot } from './snapshot.ts'
import { findingsOf } from './verdicts.ts'
import { viewJson } from './view-json.ts'

const requests = { report: REPORT, changes: 'hearsay:changes' } as const

/** How long to wait for a member's report. A healthy member answers within a few ms. */
const answerMs = 1_000
/**
 * How long to wait for reports before a gossip key is changed. It is short, because a member that
 * hangs would delay every step of a rotation.
 */
const keysAnswerMs = 500
/** How long the diagnosed view of the cluster is cached. */
const freshMs = 1_000
/** While probes fail, the agent checks this often whether it is itself cut off. */
const isolationCheckMs = 1_000
/**
 * If no member answers this many connectivity checks in a row, either all members hang or this
 * agent is cut off.
 */
const maxSilentChecks = 5
/**
 * The maximum number of members that the agent asks when it checks whether it is cut off. A single
 * answer is enough.
 */
const requestConcurrency = 8
/**
 * How long the diagnosis is cached for metrics, per member of the cluster. A diagnosis asks each
 * peer for a report. So polling the metrics requests at most about ten reports a second, whatever
 * the cluster's size.
 */
const perMemberMs = 100
const maxObservers = 64

const versions = { min: 0, max: 0, current: 0 }
/**
 * Default fields for a failed member that an application's process reports. Such a report has only
 * the name and the address.
 */
const unknownMember: Omit<MemberJson, 'name' | 'host' | 'port'> = {
  state: 'failed',
  incarnation: 0,
  meta: { text: '' },
  protocol: versions,
  delegate: versions,
  local: false,
}

export interface DiagnosisParts extends ReporterParts {
  readonly peers: Peers
  readonly unusedKeyId?: () => string | undefined
  readonly overviews?: Inspector['overviews'] | undefined
  /**
   * Whether this is a temporary agent that runs for one command only. Such an agent has missed
   * earlier failures, so it learns of them from the application's processes.
   */
  readonly isVisitor?: boolean
  /**
   * Receives true if this agent is probably cut off from all other members, and false otherwise.
   */
  readonly onCutOff?: (isCutOff: boolean) => void
}

interface ReceivedReport {
  readonly report: Report
  readonly clock: { readonly aheadMs: number; readonly errorMs: number }
}

interface CachedView {
  readonly at: number
  readonly view: Promise<ViewJson>
}

/**
 * Asks the other members for their reports, probes the ports of suspect and failed members, and
 * derives verdicts. A verdict describes one fault in the cluster, such as a hung member.
 */
export class Diagnosis implements Disposable {
  private readonly parts: DiagnosisParts
  private readonly reporter: Reporter
  private readonly portProbe: PortProbe
  private readonly startedAt = new Date()
  /**
   * Each member's HTTP address and launch details from its last report, kept for when it stops
   * answering. A member is removed when it leaves, or when `snapshot` finds that this agent no longer
   * knows it.
   */
  private readonly processes = new Map<string, Pick<MemberInfo, 'http' | 'tls' | 'launch'>>()
  private readonly timer: NodeJS.Timeout
  private isCutOff = false
  private silentChecks = 0
  private cached: CachedView | undefined

  constructor(parts: DiagnosisParts) {
    this.parts = parts
    this.portProbe = new PortProbe((target) => handshake(parts.list, target))
    this.reporter = new Reporter(parts)
    parts.peers.answer(requests.report, anything, () => {
      void this.reporter.probe()
      return this.reporter.report()
    })
    parts.peers.answer(requests.changes, anything, () => this.reporter.changes.report())
    parts.list.on('event', (event) => {
      if (event.type === 'leave') this.processes.delete(event.member.name)
      if (parts.list.members.length > maxObservers) return
      // After our own join or a member's failure, collect the other agents' reports. Agents that
      // started before this one may know of failures that it has missed.
      if (event.type === 'joined' || event.type === 'fail') void this.view()
      // Ask a new member at once how it was started (by systemd, in a container and so on). The
      // advice for a hung member needs that, and by then the member cannot answer.
      if (event.type === 'join' && !isVisitor(event.member.name))
        void this.learnFrom(event.member.name)
    })
    this.timer = setInterval(() => {
      const hasCause = this.isCutOff || this.silentChecks > 0 || parts.failures.hasUnansweredProbes
      if (hasCause) void this.checkIsolation()
    }, isolationCheckMs)
    this.timer.unref()
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer)
    this.portProbe[Symbol.dispose]()
    this.reporter[Symbol.dispose]()
  }

  /** Returns the current view of the cluster. All callers within a second share one view. */
  view(): Promise<ViewJson> {
    const now = performance.now()
    if (this.cached !== undefined && now - this.cached.at < freshMs) return this.cached.view
    const view = this.snapshot().then((snapshot) => viewJson(snapshot, findingsOf(snapshot)))
    this.cached = { at: now, view }
    void view.then(({ verdicts }) => this.noteCutOff(verdicts))
    return view
  }

  /** Discards the cached view, for example because a member has just been dismissed. */
  outdate(): void {
    this.cached = undefined
  }

  /**
   * Forgets the hosts that had another key or label, because a dismissed member may have been one of
   * them. A host that keeps sending is reported again with its next warning.
   */
  dismissed(): void {
    this.reporter.keyMismatches.clear()
    this.outdate()
  }

  /**
   * Returns the diagnosed faults (verdicts) for callers that poll, such as Prometheus. The larger
   * the cluster, the longer the result is cached.
   */
  async verdicts(): Promise<ViewJson['verdicts']> {
    const freshMs = this.parts.list.members.length * perMemberMs
    const { cached } = this
    const isFresh = cached !== undefined && performance.now() - cached.at < freshMs
    return (await (isFresh ? cached.view : this.view())).verdicts
  }

  async changes(): Promise<ChangesJson> {
    const { list, peers } = this.parts
    const own = { observer: list.local.name, log: this.reporter.changes.report() }
    const others = peers.names.slice(0, maxObservers - 1).map(async (observer) => {
      const answer = await peers.ask(observer, requests.changes, undefined, answerMs)
      return { observer, log: reportedChangesSchema.safeParse(answer).data ?? [] }
    })
    const now = Date.now()
    const changes = [own, ...(await Promise.all(others))].flatMap(({ observer, log }) =>
      log.map(({ ageMs, ...change }) => ({ at: now - ageMs, observer, ...change })),
    )
    return {
      startedAt: this.startedAt.toISOString(),
      changes: changes
        .sort((a, b) => a.at - b.at)
        .map(({ at, ...change }) => ({ time: new Date(at).toISOString(), ...change })),
    }
  }

  /**
   * Returns the ids of the other members' gossip keys, for the members that report them. The cached
   * view is of no use here, because a script rotates keys faster than the cache expires.
   */
  async keysOfMembers(): Promise<NonNullable<KeysJson['members']>> {
    const { list, peers } = this.parts
    const alive = peers.names.filter((name) => list.member(name)?.state === 'alive').sort()
    const answers = alive.map(async (name) => {
      const report = (await this.requestReport(name, keysAnswerMs))?.report
      // If the change cuts the member off, the advice needs its HTTP address from this last report.
      if (report !== undefined) this.learn(name, report)
      return report?.keyIds === undefined ? [] : [{ name, ids: report.keyIds }]
    })
    return (await Promise.all(answers)).flat()
  }

  /**
   * Returns the members that a key rotation would miss: those that have failed, have not come back
   * since this agent restarted, or have stopped within the last hour.
   */
  downMembers(): string[] {
    const failed = this.parts.failures.failed.map(({ name }) => name)
    return this.withAbsent([...failed, ...this.reporter.changes.stopped()])
  }

  /** Returns the members that are down, and may come back with writes that we have not seen. */
  downStores(): string[] {
    return this.withAbsent(this.parts.failures.stores)
  }

  private withAbsent(names: readonly string[]): string[] {
    const problems = this.parts.problems?.absentMembers.problems() ?? []
    const all = new Set([...names, ...problems.flatMap(({ member }) => member ?? [])])
    return [...all].filter((name) => !isVisitor(name)).sort()
  }

  /** Finds out whether probes fail because of their targets or because of our own network. */
  private async checkIsolation(): Promise<void> {
    const isAnswered = await this.isAnyPeerAnswering()
    // This agent becomes unready if no peer answers several checks in a row. That would be wrong in
    // a cluster of two: if the peer has crashed, only this agent can serve the clients. So we start
    // counting unanswered checks only if there are at least two peers.
    const hasPeers = this.parts.peers.names.length > (this.silentChecks > 0 ? 0 : 1)
    const isSilent = !isAnswered && hasPeers && this.parts.failures.hasUnansweredProbes
    this.silentChecks = isSilent ? this.silentChecks + 1 : 0
    this.reportCutOff()
    if (this.isCutOff || !isAnswered) await this.view()
  }

  private async isAnyPeerAnswering(): Promise<boolean> {
    const names = this.parts.peers.names
    const first = Math.floor(Math.random() * names.length)
    const some = [...names.slice(first), ...names.slice(0, first)].slice(0, requestConcurrency)
    const answers = some.map(async (name) => {
      if ((await this.requestReport(name)) === undefined)
        throw new Error(`${name} does not answer.`)
    })
    return await Promise.any(answers).then(
      () => true,
      () => false,
    )
  }

  private noteCutOff(verdicts: ViewJson['verdicts']): void {
    const self = this.parts.list.local.name
    this.isCutOff = verdicts.some(({ code, members }) => code === 'cut-off' && members[0] === self)
    this.reportCutOff()
  }

  private reportCutOff(): void {
    this.parts.onCutOff?.(this.isCutOff || this.silentChecks >= maxSilentChecks)
  }

  private async snapshot(): Promise<Snapshot> {
    const { list, failures, peers } = this.parts
    const self = list.local.name
    const names = peers.names
    const answers = await Promise.all(names.map((name) => this.requestReport(name)))
    const received = new Map(
      names.flatMap((name, index) => {
        const answer = answers[index]
        return answer === undefined ? [] : [[name, answer] as const]
      }),
    )
    for (const [name, { report }] of received) this.learn(name, report)
    const now = Date.now()
    const members = knownMembers(list, failures, now)
    const known = new Set(members.map(({ name }) => name))
    for (const name of this.processes.keys()) if (!known.has(name)) this.processes.delete(name)
    // If there are at least two peers and none answers, probe the ports of all of them, not only of
    // those that gossip already suspects.
    const isSilence = names.length > 1 && received.size === 0
    const targets = members.filter(
      ({ isSuspectOrFailed, name }) =>
        !received.has(name) && (isSuspectOrFailed || (isSilence && names.includes(name))),
    )
    const hasProcesses = list.members.some(
      (each) => received.has(each.name) && isApplicationProcess(each),
    )
    const [reach, work] = await Promise.all([
      this.portProbe.probe(targets),
      hasProcesses ? this.troubledWork() : undefined,
      this.reporter.probe(),
    ])
    const report = this.reporter.report()
    const suspects = isSilence ? silentMembers(report, reach) : []
    // The temporary agent of a CLI command has only just started, and the startup delays its
    // timers. That delay must not be reported as overload.
    const overloadMs = this.parts.isVisitor === true ? undefined : report.overloadMs
    const own: ReceivedReport = {
      report: { ...report, overloadMs, sees: [...report.sees, ...suspects] },
      clock: { aheadMs: 0, errorMs: 0 },
    }
    this.processes.set(self, { http: report.http, tls: report.tls, launch: report.runs })
    const all = [[self, own] as const, ...received]
    return {
      now,
      self,
      members: withDemoRestarts(
        new Map(
          members.map(({ name, isSuspectOrFailed: _, ...info }) => [
            name,
            { ...info, ...this.processes.get(name) },
          ]),
        ),
        self,
      ),
      reports: new Map(all.map(([name, { report }]) => [name, report])),
      reach,
      unusedKeyId: this.parts.unusedKeyId?.(),
      keyRefusals: this.parts.problems?.joinFailure.keyRefusals,
      work,
      clocks: new Map(all.flatMap(([name, { clock }]) => (isVisitor(name) ? [] : [[name, clock]]))),
    }
  }

  private async troubledWork(): Promise<Overview | undefined> {
    const filter = { lists: ['locks', 'singletons', 'objects', 'jobs'], troubled: true } as const
    // The error can be ignored, because `read` rejects only while this agent is leaving.
    return await this.parts.overviews?.read({ timeoutMs: answerMs }, filter).catch(() => undefined)
  }

  private async requestReport(
    name: string,
    timeoutMs = answerMs,
  ): Promise<ReceivedReport | undefined> {
    const sentAt = Date.now()
    const answer = await this.parts.peers.ask(name, requests.report, undefined, timeoutMs)
    const roundTripMs = Date.now() - sentAt
    const { data: report } = reportSchema.safeParse(answer)
    if (report === undefined) return undefined
    const aheadMs = report.now - sentAt - roundTripMs / 2
    return { report, clock: { aheadMs, errorMs: roundTripMs } }
  }

  private async learnFrom(name: string): Promise<void> {
    const received = await this.requestReport(name)
    if (received !== undefined) this.learn(name, received.report)
  }

  /**
   * Learns from a peer's report. The peer may know of failures that this agent has missed, or may
   * have seen a failed member more recently.
   */
  private learn(name: string, report: Report): void {
    const { http, lost, runs, sees, tls } = report
    this.parts.problems?.absentMembers.learnFrom(report)
    this.processes.set(name, { http, tls, launch: runs })
    const now = Date.now()
    for (const member of lost) {
      const seen = sees.find((each) => each.name === member.name && each.state === 'failed')
      if (seen === undefined) continue
      const { heardMs, sinceMs } = seen
      const lastSeen =
        heardMs === undefined ? undefined : { by: member.lastSeenBy ?? name, at: now - heardMs }
      this.parts.failures.adopt(member, now - sinceMs, lastSeen)
    }
    // The application's processes also report failed members, and only a CLI command's temporary
    // agent trusts those reports. A process may have missed a `hearsay forget`, and it never
    // lets a failure expire. In a long-running agent, its report would bring such members back.
    if (this.parts.isVisitor !== true) return
    for (const { name: failed, at, sinceMs } of sees) {
      if (at === undefined) continue
      const since = now - sinceMs
      this.parts.failures.adopt({ ...unknownMember, name: failed, ...at }, since, {
        by: name,
        at: since,
      })
    }
  }
}

/** Returns the members whose hosts do not answer, but which the protocol does not suspect yet. */
function silentMembers({ sees }: Report, reach: ReadonlyMap<string, Reachability>): Report['sees'] {
  const reported = new Set(sees.map(({ name }) => name))
  return [...reach].flatMap(([name, result]) =>
    result === 'silent' && !reported.has(name) ? [{ name, state: 'suspect', sinceMs: 0 }] : [],
  )
}
