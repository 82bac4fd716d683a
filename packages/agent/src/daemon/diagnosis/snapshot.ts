import type { Overview } from 'hearsay'
import { isVisitor } from 'hearsay/internal'
import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import type { BytesJson } from '../../contract/schemas.ts'
import { memberJson } from '../events/member-json.ts'
import type { AgentMemberlist } from '../network/memberlist-port.ts'
import type { FailureTracker } from './failure-tracker.ts'
import type { Launch } from './launch.ts'
import type { Reachability } from './port-probe.ts'
import type { Report } from './report.ts'

export interface MemberInfo {
  readonly host: string
  readonly port: number
  readonly linkPort?: number | undefined
  readonly tags?: readonly string[] | undefined
  readonly http?: string | undefined
  /** Whether the HTTP API uses TLS. */
  readonly tls?: boolean | undefined
  readonly launch?: Launch | undefined
  /** The command that starts the member again, if it and this agent belong to the demo. */
  readonly demoRestart?: string | undefined
  /** How long this agent has seen the member in its current state. */
  readonly sinceMs: number
  /**
   * Whether the member accepts links (TCP connections for requests), and so can be asked for a
   * report.
   */
  readonly hasLinks: boolean
  /** True if the member's gossip thread answers, but the application's main thread does not. */
  readonly isStuck: boolean
}

const unknownMember: MemberInfo = {
  host: '127.0.0.1',
  port: 0,
  sinceMs: 0,
  hasLinks: false,
  isStuck: false,
}

/**
 * All members' reports and all port probe results at one moment. The diagnosis is a pure function
 * of a snapshot.
 */
export interface Snapshot {
  /** When the snapshot was taken, in milliseconds since the epoch. */
  readonly now: number
  readonly self: string
  readonly members: ReadonlyMap<string, MemberInfo>
  /**
   * The report of each observer, by name. An observer is a member that has answered, or this agent.
   */
  readonly reports: ReadonlyMap<string, Report>
  /**
   * The results of probing the gossip ports of suspect and failed members. If several peers were
   * asked for a report and none answered, their ports are probed too.
   */
  readonly reach: ReadonlyMap<string, Reachability>
  /** The id of a gossip key that this agent was given, but that its saved keys override. */
  readonly unusedKeyId?: string | undefined
  /** The number of members that this agent could not join because of its gossip key. */
  readonly keyRefusals?: number | undefined
  /** The locks, singletons, objects and jobs of the application that may be in trouble. */
  readonly work?: Overview | undefined
  /**
   * How far each reporting member's clock is ahead of this agent's, and the error of that
   * measurement. Temporary agents of CLI commands are left out.
   */
  readonly clocks: ReadonlyMap<string, { readonly aheadMs: number; readonly errorMs: number }>
}

export type Observation =
  { readonly state: 'alive' } | { readonly state: 'never' } | Report['sees'][number]

/** Returns the state of a member in one observer's report. */
export function observationOf(report: Report, name: string): Observation {
  const seen = report.sees.find((each) => each.name === name)
  if (seen !== undefined) return seen
  return { state: report.knows === undefined || report.knows.includes(name) ? 'alive' : 'never' }
}

export function infoOf({ members }: Snapshot, name = ''): MemberInfo {
  return members.get(name) ?? unknownMember
}

/**
 * Completes a verdict (a diagnosed fault) with the time at which the fault began, and the number of
 * reporting members that agree.
 */
export function verdict(
  { now, reports }: Snapshot,
  about: Omit<VerdictJson, 'since' | 'agree' | 'of'>,
  {
    agree = 1,
    of = reports.size,
    sinceMs,
  }: { readonly agree?: number; readonly of?: number; readonly sinceMs?: number } = {},
): VerdictJson {
  const since = sinceMs === undefined ? {} : { since: new Date(now - sinceMs).toISOString() }
  return { ...about, ...since, agree, of }
}

export interface NamedMemberInfo extends MemberInfo {
  readonly name: string
  /** Whether this agent suspects the member or considers it failed. */
  readonly isSuspectOrFailed: boolean
}

/**
 * Returns the alive, suspect and failed members that this agent knows. Temporary agents of CLI
 * commands (visitors) are left out, except for this agent itself.
 */
export function knownMembers(
  list: Pick<AgentMemberlist, 'members'>,
  failures: Pick<FailureTracker, 'failed'>,
  now: number,
): NamedMemberInfo[] {
  const gone = failures.failed.map(({ name, host, meta, port, since = '' }) => ({
    name,
    isSuspectOrFailed: true,
    host,
    port,
    tags: tagsOf(meta),
    sinceMs: now - Date.parse(since),
    hasLinks: false,
    isStuck: false,
  }))
  const lasting = list.members.filter(({ local, name }) => local || !isVisitor(name))
  const present = lasting.map((member) => ({
    name: member.name,
    isSuspectOrFailed: member.state === 'suspect',
    host: member.host,
    port: member.port,
    linkPort: member.speaks?.links?.port,
    tags: tagsOf(memberJson(member).meta),
    sinceMs: now - member.since,
    hasLinks: member.speaks?.links !== undefined,
    isStuck: member.speaks?.links?.isStuck ?? false,
  }))
  return [...gone, ...present]
}

/** Splits metadata such as `role=db zone=a` into tags. */
function tagsOf(meta: BytesJson): readonly string[] {
  return 'text' in meta ? meta.text.split(/[\s,;]+/).filter((word) => word.includes('=')) : []
}
