import type { LinkLimits } from './limits.ts'
import type { LogEntry, Topic, Unbatch } from './topic.ts'

/**
 * What we published lately, over all topics. Every peer has a place in it instead of a queue of its
 * own: one bound for all peers, and a short break or a new member loses nothing.
 *
 * Places count all entries that there ever were. Bound: `logBytes` and `logMs`, and always the last.
 */
export class Log {
  /** Place of the oldest entry. */
  start = 0
  /** Place of the next entry. */
  end = 0
  private bytes = 0
  /** It ends with the newest. Dropped ones leave empty places in front, which go many at a time. */
  private entries: (LogEntry | undefined)[] = []
  private readonly limits: LinkLimits

  constructor(limits: LinkLimits) {
    this.limits = limits
  }

  at(place: number): LogEntry | undefined {
    return this.entries[this.indexOf(place)]
  }

  append(now: number, topic: Topic, last: number, frame: Uint8Array, unbatch?: Unbatch): LogEntry {
    const entry = {
      topic,
      place: this.end++,
      last,
      publishedAt: now,
      frame,
      unbatch,
      next: undefined,
    }
    this.entries.push(entry)
    this.bytes += frame.length
    topic.logged(entry)
    this.trim(now)
    return entry
  }

  /** Drops what is too old or too much. */
  trim(now: number): void {
    while (this.end - this.start > 1) {
      const index = this.indexOf(this.start)
      const oldest = this.entries[index]
      if (oldest === undefined) return
      const isTooMuch = this.bytes > this.limits.logBytes
      if (!isTooMuch && now - oldest.publishedAt <= this.limits.logMs) return
      this.start++
      this.entries[index] = undefined
      if (2 * index > this.entries.length) this.entries = this.entries.slice(index)
      this.bytes -= oldest.frame.length
      oldest.topic.dropped(oldest)
    }
  }

  private indexOf(place: number): number {
    return this.entries.length - (this.end - place)
  }
}
