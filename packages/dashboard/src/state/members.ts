import { computed, signal } from '@preact/signals'
import type { AgentEvent, Member, MemberState } from '../api/types.ts'
import {
  countStates,
  filterMembers,
  isNoOlder,
  type MemberOrder,
  sortMembers,
} from '../logic/member-list.ts'

/** All members that the agent remembers, by name. Undefined until the first read. */
export const members = signal<ReadonlyMap<string, Member> | undefined>(undefined)

export const search = signal('')
export const states = signal<ReadonlySet<MemberState>>(new Set())
export const order = signal<MemberOrder>({ column: 'state', descending: false })

export const allMembers = computed(() => [...(members.value?.values() ?? [])])
export const stateCounts = computed(() => countStates(allMembers.value))
export const localMember = computed(() => allMembers.value.find(({ local }) => local))
export const suspects = computed(() => allMembers.value.filter(({ state }) => state === 'suspect'))
/**
 * Matches the member name of a CLI command that has joined the cluster briefly. Such a member holds
 * no data, so its failure is harmless.
 */
const visitorName = /^visitor-[0-9a-f]{8}$/
/**
 * The suspect and failed members, except for the temporary members of CLI commands. A failure
 * appears here sooner than in the agent's diagnosis, which first probes the member's port.
 */
export const doubted = computed(() =>
  allMembers.value.filter(
    ({ name, state }) => (state === 'suspect' || state === 'failed') && !visitorName.test(name),
  ),
)
const found = computed(() =>
  filterMembers(allMembers.value, { search: search.value, states: states.value }),
)
export const shownMembers = computed(() => sortMembers(found.value, order.value))

export function replaceMembers(list: readonly Member[], now: number): void {
  members.value = new Map(list.map((member) => [member.name, withDeadline(member, now)]))
}

/**
 * Merges freshly polled suspect members into the member list. A member that is no longer suspect is
 * missing from that poll. We learn its new state from an event instead.
 */
export function refreshMembers(list: readonly Member[], now: number): void {
  if (members.value === undefined) return
  const next = new Map(members.value)
  for (const member of list) {
    const known = next.get(member.name)
    if (known === undefined || isNoOlder(member, known))
      next.set(member.name, withDeadline(member, now))
  }
  members.value = next
}

/** Updates the member list from a batch of events. */
export function applyEvents(events: readonly AgentEvent[], now: number): void {
  if (members.value === undefined) return
  let next: Map<string, Member> | undefined
  for (const { event, member } of events) {
    if (member === undefined || event === 'conflict') continue
    const known = (next ?? members.value).get(member.name)
    if (known !== undefined && !isNoOlder(member, known)) continue
    next ??= new Map(members.value)
    if (event === 'forget') next.delete(member.name)
    // If the event has no round-trip time, keep the one that we know.
    else next.set(member.name, withDeadline({ roundTripMs: known?.roundTripMs, ...member }, now))
  }
  if (next !== undefined) members.value = next
}

/**
 * Adds the deadline of a member's suspicion by this browser's clock, which may differ from the
 * agent's.
 */
function withDeadline(member: Member, now: number): Member {
  const { suspicion } = member
  if (suspicion?.remainingMs === undefined) return member
  return { ...member, suspicion: { ...suspicion, deadlineAt: now + suspicion.remainingMs } }
}
