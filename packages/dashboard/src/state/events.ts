import { computed, signal } from '@preact/signals'
import type { AgentEvent } from '../api/types.ts'
import { eventSentence } from '../i18n/event-sentence.ts'
import { momentText } from '../i18n/moment-text.ts'
import { filterEvents, type ListedEvent, withoutRepeats } from '../logic/event-filter.ts'
import { objectOf } from '../logic/json.ts'
import { visible } from '../logic/visible.ts'
import { localMember } from './members.ts'

/** The maximum number of events in the list, which is more than the agent keeps. */
const maxEvents = 2_000

export const events = signal<readonly ListedEvent[]>([])
export const kinds = signal<ReadonlySet<string>>(new Set())
export const eventSearch = signal('')
/**
 * While the list is paused, the id of the last event to show. Newer events are still collected in
 * `events`.
 */
export const heldAt = signal<number | undefined>(undefined)

/** The last id. Ids start at the time of loading, so that an address names no other event after a reload. */
let last = Date.now()

/** Parses an event and gives it an id. Returns undefined if the JSON is not a valid event. */
export function listed(json: string): ListedEvent | undefined {
  const event = objectOf(json) as AgentEvent | undefined
  if (typeof event?.event !== 'string' || typeof event.time !== 'string') return undefined
  return { id: ++last, event, json }
}

export function addEvents(more: readonly ListedEvent[]): void {
  events.value = [...events.value, ...more].slice(-maxEvents)
}

/** The events in the list before the search and the filter are applied. */
export const listedEvents = computed(() => {
  const until = heldAt.value
  const all = events.value
  return withoutRepeats(until === undefined ? all : all.filter(({ id }) => id <= until))
})
/** The number of events of each kind, sorted by kind. */
export const kindCounts = computed(() => {
  const counts = new Map([...kinds.value].map((kind) => [kind, 0]))
  for (const { event } of listedEvents.value) {
    counts.set(event.event, (counts.get(event.event) ?? 0) + 1)
  }
  return new Map([...counts].sort(([a], [b]) => (a < b ? -1 : 1)))
})
/** The events that match the search and the filter, newest first. */
export const shownEvents = computed(() =>
  filterEvents(listedEvents.value, kinds.value, eventSearch.value, rowText).reverse(),
)

/** The words that the table shows for an event. */
function rowText(event: AgentEvent): string {
  return visible(`${momentText(event.time, true)} ${eventSentence(event)} ${sourceOf(event)}`)
}

/** Returns the member that reported the event, which by default is this agent. */
export function sourceOf({ event, from }: AgentEvent): string {
  const hasSource = event === 'suspect' || event === 'fail' || event === 'message'
  return hasSource && typeof from === 'string' ? from : (localMember.value?.name ?? '')
}

/** How many events came while the list was paused. */
export const waiting = computed(() => {
  const until = heldAt.value
  return until === undefined ? 0 : events.value.filter(({ id }) => id > until).length
})

export function hold(isHeld: boolean): void {
  heldAt.value = isHeld ? last : undefined
}
