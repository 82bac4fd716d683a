import type { Reachability } from './port-probe.ts'
import { observationOf, type Snapshot } from './snapshot.ts'

/**
 * Failures within this time of each other are assumed to have one cause. Members that go silent at
 * the same moment can be declared failed this far apart, because their suspicion timeouts differ.
 */
const togetherMs = 30_000

/** A member that most of the reporting members (observers) suspect or consider failed. */
export interface MissingMember {
  readonly name: string
  readonly sinceMs: number
  readonly agree: number
  readonly of: number
  readonly reach: Reachability
  /**
   * True if the member is only suspected, which means that no majority considers it failed. The
   * majority is counted among the reporting members that know this member.
   */
  readonly isSuspect: boolean
}

/**
 * Returns the members that most of the reporting members consider failed. A member that is only
 * suspected is normally left out, because most suspicions are refuted. The exception is a likely
 * network fault: if the hosts of several members are silent, those members are all included.
 */
export function missingMembers(snapshot: Snapshot): MissingMember[] {
  const missing = unheardMembers(snapshot)
  const silent = missing.filter(({ reach }) => reach === 'silent')
  return missing.filter(
    ({ isSuspect, reach }) => !isSuspect || (reach === 'silent' && silent.length > 1),
  )
}

function unheardMembers({ members, reach, reports }: Snapshot): MissingMember[] {
  const missing: MissingMember[] = []
  for (const name of members.keys()) {
    // A member that answers this agent is present, whatever the others report.
    const reachability = reach.get(name) ?? 'silent'
    if (reports.has(name) || reachability === 'answers') continue
    const observations = [...reports.values()].map((each) => observationOf(each, name))
    if (observations.some(({ state }) => state === 'left')) continue
    const knowing = observations.filter(({ state }) => state !== 'never')
    const ages = (...states: string[]) =>
      knowing.flatMap((observation) =>
        states.includes(observation.state) && 'sinceMs' in observation ? [observation.sinceMs] : [],
      )
    const isMajority = (count: number) => count * 2 > knowing.length
    const isFailed = isMajority(ages('failed').length)
    const unheard = ages('failed', 'suspect')
    if (!isMajority(unheard.length)) continue
    missing.push({
      name,
      sinceMs: Math.max(...(isFailed ? ages('failed') : unheard)),
      agree: isFailed ? ages('failed').length : unheard.length,
      of: knowing.length,
      reach: reachability,
      isSuspect: !isFailed,
    })
  }
  return missing
}

/** Groups the members that disappeared at about the same time, latest first. */
export function groupByTime(missing: readonly MissingMember[]): MissingMember[][] {
  const groups: MissingMember[][] = []
  for (const one of missing.toSorted((a, b) => a.sinceMs - b.sinceMs)) {
    const last = groups.at(-1)
    const before = last?.at(-1)
    if (before !== undefined && one.sinceMs - before.sinceMs <= togetherMs) last?.push(one)
    else groups.push([one])
  }
  return groups.map((group) => group.toSorted((a, b) => (a.name < b.name ? -1 : 1)))
}
