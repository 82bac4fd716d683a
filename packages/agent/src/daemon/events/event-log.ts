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
  private readonly life: string
  private readonly kept: LoggedEvent[] = []
  private readonly watching = new Set<(event: LoggedEvent) => void>()
  private bytes = 0
  private last = 0

  constructor({ maxEvents = 1_024, maxBytes = 8_388_608, now = () => new Date() } = {}) {
    this.maxEvents = maxEvents
    this.maxBytes = maxBytes
    this.now = now
    this.life = this.now().getTime().toString(36)
  }

  append(untimed: Untimed<AgentEvent>): LoggedEvent {
    const { event } = untimed
    const json = jsonText({ time: this.now().toISOString(), ...untimed })
    const logged: LoggedEvent = { id: `${this.life}-${++this.last}`, event, json }
    this.kept.push(logged)
    this.bytes += json.length
    while (
      this.kept.length > 1 &&
      (this.kept.length > this.maxEvents || this.bytes > this.maxBytes)
    ) {
      this.bytes -= this.kept.shift()?.json.length ?? 0
    }
    for (const listener of this.watching) listener(logged)
    return logged
  }

  listen(listener: (event: LoggedEvent) => void): () => void {
    this.watching.add(listener)
    return () => this.watching.delete(listener)
  }

  get listeners(): number {
    return this.watching.size
  }

  /**
   * Returns the events after the one with this id. An invalid id or an id from before a restart
   * returns all events, and an undefined id returns none. `missed` is true if some of the requested
   * events have already been dropped. `position` is a valid id for the point at which the returned
   * events begin.
   */
  after(id: string | undefined): {
    readonly position: string
    readonly missed: boolean
    readonly events: readonly LoggedEvent[]
  } {
    const seen = id === undefined ? this.last : this.numberOf(id)
    const dropped = this.last - this.kept.length
    const events = this.kept.slice(Math.max(0, seen - dropped))
    return { position: `${this.life}-${seen}`, missed: seen < dropped, events }
  }

  private numberOf(id: string): number {
    const [life, text = ''] = id.split('-')
    return life === this.life && /^\d{1,15}$/.test(text) ? Number(text) : 0
  }
}
