import { Buffer } from 'node:buffer'
import { serfLimits } from '../limits.ts'
import type { EventMessage } from '../wire/messages.ts'

export class LamportClock {
  /** The Lamport time that our next message gets. */
  time = 1

  witness(time: number): void {
    this.time = Math.max(this.time, time + 1)
  }

  /**
   * Whether a received time is close enough to ours. Without this check, one message with a time
   * near the largest safe integer would stop the clock permanently.
   */
  isPlausible(time: number): boolean {
    return time - this.time <= serfLimits.clockJump
  }
}

/**
 * The key by which duplicate events are recognized. Two events are the same if they have the same
 * Lamport time and the same key.
 */
export function eventKey({ name, payload }: EventMessage): string {
  return `${Buffer.from(payload).toString('base64')} ${name}`
}

/**
 * The recent messages of one Lamport clock, used to accept each message at most once. When the
 * history forgets the messages of a time, it also stops accepting messages with that time.
 *
 * The cluster's clock advances only when a member sends a message, so every Lamport time belongs to
 * at least one message. If the history forgets a time for which it has no message, this member has
 * therefore missed one.
 */
export class History<Item> {
  readonly clock = new LamportClock()
  private readonly byTime = new Map<number, Map<string, Item>>()
  private size = 0
  private oldest = 0
  private expectedFrom = Number.POSITIVE_INFINITY
  private readonly missed: (count: number) => void

  constructor(missed: (count: number) => void) {
    this.missed = missed
  }

  /**
   * Sets the Lamport time at which we joined. Messages with an earlier time do not count as missed.
   */
  expectFrom(time: number): void {
    this.expectedFrom = time
  }

  /** Records a message. Returns false if it is a duplicate or too old. */
  add(time: number, key: string, item: Item): boolean {
    this.clock.witness(time)
    this.forgetBefore(this.clock.time - serfLimits.historyTicks)
    const items = this.byTime.get(time) ?? new Map<string, Item>()
    if (time < this.oldest || items.has(key)) return false
    this.byTime.set(time, items.set(key, item))
    if (++this.size > serfLimits.historyEntries)
      this.forgetBefore(Math.min(...this.byTime.keys()) + 1)
    return true
  }

  forgetBefore(oldest: number): void {
    if (oldest <= this.oldest) return
    let missed = oldest - Math.max(this.oldest, this.expectedFrom)
    this.oldest = oldest
    for (const [time, items] of this.byTime) {
      if (time >= oldest) continue
      this.size -= items.size
      this.byTime.delete(time)
      if (time >= this.expectedFrom) missed--
    }
    if (missed > 0) this.missed(missed)
  }

  items(): Item[] {
    return [...this.byTime.values()].flatMap((items) => [...items.values()])
  }
}
