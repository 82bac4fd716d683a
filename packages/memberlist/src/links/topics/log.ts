import type { Buffer } from 'node:buffer'
import type { Budget } from '../budget.ts'
import type { LinkLimits } from '../limits.ts'
import { encodeRuns, type Messages } from './codec.ts'
import { Ring, type Segment } from './ring.ts'
import type { LoggedRun } from './topic.ts'

/** About how much of the JavaScript heap an entry takes, and each of its runs. */
const ENTRY_HEAP_BYTES = 200
const RUN_HEAP_BYTES = 100

/** Runs that were published together, and their frame. */
export interface LogEntry {
  readonly runs: readonly LoggedRun[]
  readonly frame: Buffer
  readonly segment: Segment
}

/**
 * What we have published lately, on all topics. Each peer has a cursor in it instead of a queue of
 * its own, so one limit covers all peers, and a short break or a new member loses nothing.
 *
 * An offset counts all entries that were ever appended. The last entry is never dropped.
 */
export class Log {
  /** The offset of the oldest entry. */
  start = 0
  /** The offset of the next entry. */
  end = 0
  readonly ring: Ring
  private heapBytes = 0
  /** Dropped entries leave empty slots in front, which are removed many at a time. */
  private entries: (LogEntry | undefined)[] = []
  private readonly limits: LinkLimits
  private readonly budget: Budget

  constructor(limits: LinkLimits, budget: Budget) {
    this.budget = budget
    this.limits = limits
    this.ring = new Ring(limits.logBytes)
    budget.track(() => this.ring.bytes + this.heapBytes)
  }

  /** Whether it has more than the last entry. */
  get hasOldEntries(): boolean {
    return this.end - this.start > 1
  }

  at(offset: number): LogEntry | undefined {
    return this.entries[this.indexOf(offset)]
  }

  append(now: number, runs: readonly LoggedRun[], messages: readonly Messages[]): void {
    const frame = encodeRuns(runs, messages, this.ring.allocate)
    this.entries.push({ runs, frame, segment: this.ring.current })
    this.end++
    this.heapBytes += heapBytesOf(runs)
    this.trim(now)
  }

  /** Drops the oldest entries while the log is beyond a limit. */
  trim(now: number): void {
    const { limits, ring } = this
    while (this.hasOldEntries) {
      const index = this.indexOf(this.start)
      const oldest = this.entries[index]
      if (oldest === undefined) return
      const isTooLarge =
        ring.bytes > limits.logBytes ||
        this.heapBytes > limits.logHeapBytes ||
        this.budget.room === 0
      if (!isTooLarge && now - oldest.runs[0].publishedAt <= limits.logMs) return
      this.start++
      this.entries[index] = undefined
      if (2 * index > this.entries.length) this.entries = this.entries.slice(index)
      this.heapBytes -= heapBytesOf(oldest.runs)
      ring.release(oldest.segment, oldest.frame.length)
      for (const run of oldest.runs) run.topic.dropped(run)
    }
  }

  private indexOf(offset: number): number {
    return this.entries.length - (this.end - offset)
  }
}

function heapBytesOf(runs: readonly LoggedRun[]): number {
  return ENTRY_HEAP_BYTES + RUN_HEAP_BYTES * runs.length
}
