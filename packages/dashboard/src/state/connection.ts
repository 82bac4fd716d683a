import { batch, computed, signal } from '@preact/signals'
import { EventStream, type StreamState } from '../api/event-stream.ts'
import { ApiProblem, problemOfError } from '../api/problem.ts'
import type { AgentEvent, Member } from '../api/types.ts'
import type { ListedEvent } from '../logic/event-filter.ts'
import { announceEvents } from './announcements.ts'
import { clockAhead, nowSeconds } from './clock.ts'
import { addEvents, listed } from './events.ts'
import { pollHistory } from './history.ts'
import { pollMatrix } from './matrix.ts'
import { allMembers, applyEvents, refreshMembers, replaceMembers, suspects } from './members.ts'
import { repeat } from './repeat.ts'
import { client, signIn } from './session.ts'
import { followSpread } from './spread.ts'
import { pollStats } from './stats.ts'

export const stream = signal<StreamState>({ phase: 'stopped' })
/** When the last event or full member list arrived from the agent, by this browser's clock. */
export const heardAt = signal(0)
/** Whether the event stream is connected, so that the page is up to date. */
export const isLive = computed(() => stream.value.phase === 'open')
/** When the event stream last connected, by `performance.now`. */
const connectedAt = signal(-Infinity)
/** Whether any data has arrived from the agent yet. */
export const hasData = computed(() => heardAt.value > 0)

/** Whether an error was about an outage or a missing token, and the page has connected since. */
export function isOutdated(error: unknown): boolean {
  if (!(error instanceof ApiProblem)) return false
  return (error.isOutage || error.status === 401) && error.failedAt < connectedAt.value
}

/**
 * The time by the agent's clock. It stands still while the agent does not answer, because nobody
 * knows whether the states on the page still last.
 */
export const agentNow = computed(
  () => (isLive.value ? nowSeconds.value : heardAt.value) + clockAhead.value,
)

let polling: AbortController | undefined
let waitingEvents: ListedEvent[] = []
let flushTimer: ReturnType<typeof setTimeout> | undefined

const events = new EventStream({
  // The first time, ask for all events that the agent keeps.
  open: (headers, signal) => client.call('v1/events?after=0', { headers, signal }),
  onMessage: (data) => {
    const event = listed(data)
    if (event === undefined) return
    waitingEvents.push(event)
    // Collect events for 100 ms, so that a burst causes only one render.
    if (flushTimer === undefined) flushTimer = setTimeout(flush, 100)
  },
  onState: (state) => {
    stream.value = state
    if (state.phase === 'open') opened()
    else stopPolling()
  },
})

export function connect(): void {
  signIn.value = 'none'
  events.start()
}

/** How long a hidden page keeps its connection. */
const hiddenMs = 60_000

/**
 * Keeps the event stream open only while the page is in use. A browser opens at most six
 * connections to an agent, for all tabs together. So a hidden page closes its stream after a
 * minute, or at once if another tab connects. It reconnects when it becomes visible.
 */
export function connectWhileVisible(): void {
  let timer: ReturnType<typeof setTimeout> | undefined
  const tabs = new BroadcastChannel('hearsay-connections')
  tabs.onmessage = () => document.hidden && events.stop()
  const follow = (): void => {
    clearTimeout(timer)
    if (document.hidden) timer = setTimeout(() => events.stop(), hiddenMs)
    else if (stream.value.phase === 'stopped') {
      tabs.postMessage('connecting')
      connect()
    }
  }
  document.addEventListener('visibilitychange', follow)
  follow()
}

let isCatchingUp = true

function opened(): void {
  connectedAt.value = performance.now()
  stopPolling()
  polling = new AbortController()
  const { signal } = polling
  isCatchingUp = true
  repeat(readAll, () => (allMembers.value.length > 300 ? 10_000 : 5_000), signal, lost)
  repeat(pollSuspects, () => 1_000, signal, lost)
  repeat(pollStats, () => 3_000, signal, lost)
  repeat(pollHistory, () => 2_000, signal, lost)
  repeat(pollMatrix, () => (allMembers.value.length > 300 ? 5_000 : 1_500), signal, lost)
}

function stopPolling(): void {
  polling?.abort()
  polling = undefined
}

/**
 * Reads the full member list. That updates the round-trip times, whose changes cause no event. It
 * also corrects our list if we have missed an event.
 */
export async function readAll(signal?: AbortSignal): Promise<void> {
  const response = await client.call('v1/members', { signal, timeoutMs: 5_000 })
  const list = (await response.json()) as Member[]
  batch(() => {
    const date = Date.parse(response.headers.get('date') ?? '')
    // The Date header has only whole seconds, so ignore small differences between the clocks.
    const ahead = date - Date.now()
    clockAhead.value = Math.abs(ahead) > 1_500 ? ahead : 0
    heardAt.value = Date.now()
    replaceMembers(list, Date.now())
  })
  isCatchingUp = false
}

/**
 * Polls the suspect members, because each confirmation of a suspicion brings its deadline closer.
 */
async function pollSuspects(signal: AbortSignal): Promise<void> {
  if (suspects.value.length === 0) return
  refreshMembers(await client.json<Member[]>('v1/members?state=suspect', { signal }), Date.now())
}

function flush(): void {
  flushTimer = undefined
  const fresh = waitingEvents
  waitingEvents = []
  const received: AgentEvent[] = fresh.map(({ event }) => event)
  batch(() => {
    heardAt.value = Date.now()
    addEvents(fresh)
    applyEvents(received, Date.now())
    followSpread(received)
  })
  // The agent replays earlier events when the page connects or reconnects. Those are added to the
  // list, but not announced to screen readers.
  if (!isCatchingUp) announceEvents(received)
}

/**
 * Handles a failed poll. If the poll got no usable response, we treat the event stream as lost too.
 * After an HTTP error, such as a 503 from a busy agent, the next poll tries again.
 */
function lost(error: unknown): void {
  const problem = problemOfError(error)
  if (problem.isUnreachable) events.lost(problem)
}
