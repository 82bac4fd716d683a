import type { AgentEvent } from '../../contract/schemas.ts'
import { jsonText } from '../../output/printable.ts'
import type { Untimed } from './event-json.ts'

/** An event with its id in the log. It is serialized once, and all readers share the JSON. */
export interface LoggedEvent {
  readonly id: string
  readonly event: AgentEvent['event']
  readonly json: string
}

/**
 * Keeps the most recent events, so that a client can resume after its connection breaks. The log is
 * limited in count and in bytes. It drops the oldest events first, but always keeps the newest. An
 * event id combines the agent's start time with a sequence number, so that ids from before a
 * restart can be recognized.
 */
export class EventLog {
  private readonly maxEvents: number
  private readonly maxBytes: number
  private readonly now: () => Date
  private readonly runId: string
  private readonly events: LoggedEvent[] = []
  private readonly subscribers = new Set<(event: LoggedEvent) => void>()
  private bytes = 0
  private last = 0

  constructor({ maxEvents = 1_024, maxBytes = 8_388_608, now = () => new Date() } = {}) {
    this.maxEvents = maxEvents
    this.maxBytes = maxBytes
    this.now = now
    this.runId = this.now().getTime().toString(36)
  }

  append(untimed: Untimed<AgentEvent>): LoggedEvent {
    const { event } = untimed
    const json = jsonText({ time: this.now().toISOString(), ...untimed })
    const logged: LoggedEvent = { id: `${this.runId}-${++this.last}`, event, json }
    this.events.push(logged)
    this.bytes += json.length
    while (
      this.events.length > 1 &&
      (this.events.length > this.maxEvents || this.bytes > this.maxBytes)
    ) {
      this.bytes -= this.events.shift()?.json.length ?? 0
    }
    for (const listener of this.subscribers) listener(logged)
    return logged
  }

  listen(listener: (event: LoggedEvent) => void): () => void {
    this.subscribers.add(listener)
    return () => this.subscribers.delete(listener)
  }

  get listeners(): number {
    return this.subscribers.size
  }

  /**
   * Returns the events that follow this id, for a client that resumes its stream. Without an id, it
   * returns no events. For a malformed id or one from before a restart, it returns all stored
   * events.
   *
   * `missed` is true if some of the requested events have already been dropped. `position` is the
   * id to resume from if the client disconnects before it receives any event.
   */
  after(id: string | undefined): {
    readonly position: string
    readonly missed: boolean
    readonly events: readonly LoggedEvent[]
  } {
    const seen = id === undefined ? this.last : this.numberOf(id)
    const dropped = this.last - this.events.length
    const events = this.events.slice(Math.max(0, seen - dropped))
    return { position: `${this.runId}-${seen}`, missed: seen < dropped, events }
  }

  private numberOf(id: string): number {
    const [runId, text = ''] = id.split('-')
    return runId === this.runId && /^\d{1,15}$/.test(text) ? Number(text) : 0
  }
}
