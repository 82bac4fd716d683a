import type { Evidence, Found } from '../evidence.ts'
import type { Line } from '../ledger.ts'

/** Members measure a time to live by clocks of their own. */
export const CLOCK_SLACK_MS = 5_000

/** What there is to say about one key at one member. */
export interface History {
  readonly member: string
  readonly key: string
  readonly found: Found | undefined
  /** All that was asked for this key. */
  readonly lines: readonly Line[]
  /** Of the writes that somebody must still know of, the one that wins over the others. */
  readonly latest: Line | undefined
}

export function* historiesOf({ lines, replicas }: Evidence): Generator<History> {
  const byKey = new Map<string, Line[]>()
  for (const line of lines) byKey.set(line.key, [...(byKey.get(line.key) ?? []), line])
  for (const [key, ofKey] of byKey) {
    const latest = ofKey.filter(isKept).reduce<Line | undefined>(later, undefined)
    for (const [member, replica] of replicas) {
      yield { member, key, found: replica.get(key), lines: ofKey, latest }
    }
  }
}

/** Written, and held by one at least whose disk has kept it since. */
function isKept({ outcome, holders }: Line): boolean {
  return outcome === 'written' && holders.size > 0
}

function later(one: Line | undefined, other: Line): Line {
  return one !== undefined && isLater(one.version, other.version) ? one : other
}

/** Of two versions of a key the greater one wins, as text. */
export function isLater(one: string | undefined, other: string | undefined): boolean {
  return one !== undefined && other !== undefined && one > other
}

/** Whether it may be over by then, for some member. */
export function mayHaveEnded({ isDelete, ttlMs, askedAt }: Line, at: number): boolean {
  return isDelete || (ttlMs > 0 && askedAt + ttlMs - CLOCK_SLACK_MS <= at)
}

/** Whether its time to live may be over at some members, and not yet at others. */
export function mayEndBetween(
  { ttlMs, askedAt, answeredAt }: Line,
  read: Evidence['read'],
): boolean {
  const [first, last] = [askedAt + ttlMs - CLOCK_SLACK_MS, answeredAt + ttlMs + CLOCK_SLACK_MS]
  return ttlMs > 0 && first <= read.to && last >= read.from
}

export function describeLine({ id, member, isDelete, ttlMs, holders, version }: Line): string {
  const what = isDelete ? 'delete' : ttlMs > 0 ? `write for ${ttlMs / 1_000} s` : 'write'
  return `${what} #${id} at ${member} (version ${version}, held by ${[...holders].join(', ')})`
}
