import type { Member, MemberState } from '../api/types.ts'
import { shownBytes } from './bytes.ts'
import { formatAddress } from './format.ts'

export const memberColumns = [
  'name',
  'state',
  'since',
  'address',
  'meta',
  'roundTrip',
  'heard',
] as const
export type MemberColumn = (typeof memberColumns)[number]

export interface MemberOrder {
  readonly column: MemberColumn
  readonly descending: boolean
}

export interface MemberFilter {
  /** The search words. A member is shown only if it matches all of them. */
  readonly search: string
  /** The states to show. An empty set shows all states. */
  readonly states: ReadonlySet<MemberState>
}

/** The sort order of member states, with problems first. */
const urgency: Readonly<Record<MemberState, number>> = { failed: 0, suspect: 1, alive: 2, left: 3 }

const collator = new Intl.Collator('en', { numeric: true })

/** @param missing the number to use for an unknown value, so that it sorts last */
type Compare = (a: Member, b: Member, missing: number) => number

const comparisons: Readonly<Record<MemberColumn, Compare>> = {
  state: (a, b) => urgency[a.state] - urgency[b.state],
  name: (a, b) => collator.compare(a.name, b.name),
  address: (a, b) => collator.compare(a.host, b.host) || a.port - b.port,
  roundTrip: (a, b, missing) => (a.roundTripMs ?? missing) - (b.roundTripMs ?? missing),
  // Sorts the most recently changed member first.
  since: (a, b) => Date.parse(b.since ?? '') - Date.parse(a.since ?? '') || 0,
  meta: (a, b) => collator.compare(shownBytes(a.meta), shownBytes(b.meta)),
  // The column shows how many peers can reach a member. We sort it by the member's state as an
  // approximation, because few peers can reach a failed or suspect member.
  heard: (a, b) => urgency[a.state] - urgency[b.state],
}

/** A sorted copy. Members with equal values are sorted by name. */
export function sortMembers(members: readonly Member[], order: MemberOrder): Member[] {
  const compare = comparisons[order.column]
  const sign = order.descending ? -1 : 1
  const missing = sign * Number.MAX_VALUE
  return [...members].sort(
    (a, b) => sign * compare(a, b, missing) || collator.compare(a.name, b.name),
  )
}

export function filterMembers(members: readonly Member[], filter: MemberFilter): Member[] {
  const words = filter.search.toLowerCase().split(/\s+/).filter(Boolean)
  return members.filter((member) => {
    if (filter.states.size > 0 && !filter.states.has(member.state)) return false
    if (words.length === 0) return true
    const text = searchText(member)
    return words.every((word) => text.includes(word))
  })
}

// Caches each member's search text. Member objects are immutable, and an entry is collected with
// its object.
const texts = new WeakMap<Member, string>()

function searchText(member: Member): string {
  const made = texts.get(member)
  if (made !== undefined) return made
  const address = formatAddress(member.host, member.port)
  const text = `${member.name}\n${address}\n${shownBytes(member.meta)}`.toLowerCase()
  texts.set(member, text)
  return text
}

export function countStates(members: Iterable<Member>): Record<MemberState, number> {
  const counts = { alive: 0, suspect: 0, failed: 0, left: 0 }
  for (const { state } of members) counts[state]++
  return counts
}

/**
 * Whether the incoming data about a member is at least as new as the data that we have. It can be
 * older, for example because the agent replays old events after a reconnect.
 */
export function isNoOlder(incoming: Member, known: Member): boolean {
  if (incoming.incarnation !== known.incarnation) return incoming.incarnation > known.incarnation
  return incoming.since === undefined || known.since === undefined || incoming.since >= known.since
}
