import type { AgentEvent } from '../../contract/schemas.ts'
import { jsonText } from '../../output/printable.ts'
import type { Untimed } from './event-json.ts'

/** One event with its place in the log; the JSON is made once for all readers. */
export interface LoggedEvent {
  readonly id: string
  readonly event: AgentEvent['event']
  readonly json: string
}

/**
 * The most recent events, so that a reader whose connection broke can continue where it was.
 * Bounded in number and in bytes: the oldest events go first, and the newest one is always kept. An
 * id contains the run of the agent and a position in it, so that ids of an earlier run are
 * recognized.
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
   * The events after the one with that id. An id that is invalid or from another run gives all
   * events, and no id gives none. `missed` is true if some of the events are no longer kept.
   * `position` is an id of this run that stands for the same place.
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
