import { Buffer } from 'node:buffer'
import { serfLimits } from '../limits.ts'
import type { EventMessage } from '../wire/messages.ts'

export class LamportClock {
  /** The time that our next message gets. */
  time = 1

  witness(time: number): void {
    this.time = Math.max(this.time, time + 1)
  }

  /** One message with a time near the end of the range would otherwise stop the clock for good. */
  isPlausible(time: number): boolean {
    return time - this.time <= serfLimits.clockJump
  }
}

/** Two events of one time are the same if their keys are. */
export function eventKey({ name, payload }: EventMessage): string {
  return `${Buffer.from(payload).toString('base64')} ${name}`
}

/**
 * The recent messages on one clock. It accepts each at most once: when it forgets the messages of a
 * time, it also stops accepting that time. Only a message advances the clock, so a time that is
 * forgotten without any message stands for one that was missed.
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

  /** Messages before this time are from before we joined, and do not count as missed. */
  expectFrom(time: number): void {
    this.expectedFrom = time
  }

  /** Returns false for a message that is a duplicate or too old. */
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
