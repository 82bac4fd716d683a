import type { Buffer } from 'node:buffer'
import type { Budget } from '../budget.ts'
import type { LinkLimits } from '../limits.ts'
import type { Peer } from '../link.ts'
import { encodeRuns, type Messages } from './codec.ts'
import { Ring, type Segment } from './ring.ts'
import type { LoggedRun } from './topic.ts'

/**
 * The approximate heap size of a log entry, and of each of its runs (batches of one topic's
 * messages).
 */
const ENTRY_HEAP_BYTES = 200
const RUN_HEAP_BYTES = 100

/**
 * The runs (batches of one topic's messages) that were published together, and their encoded frame.
 */
export interface LogEntry {
  readonly runs: readonly LoggedRun[]
  readonly frame: Buffer
  readonly segment: Segment
}

/**
 * Our recently published messages, on all topics. Each peer has a cursor into this log instead of
 * its own queue. One limit therefore covers all peers, and a briefly disconnected peer or a new
 * member can catch up on the messages that are still in the log.
 *
 * An entry's offset is the number of entries appended before it. The newest entry is never dropped.
 */
export class Log {
  /** The offset of the oldest entry. */
  start = 0
  /** The offset that the next entry will get. */
  end = 0
  readonly ring: Ring
  private heapBytes = 0
  /** The entries. Dropped ones leave empty slots at the front, which are removed in bulk. */
  private entries: (LogEntry | undefined)[] = []
  private readonly peers: ReadonlyMap<string, Peer>
  private readonly limits: LinkLimits
  private readonly budget: Budget

  constructor(peers: ReadonlyMap<string, Peer>, limits: LinkLimits, budget: Budget) {
    this.peers = peers
    this.budget = budget
    this.limits = limits
    this.ring = new Ring(limits.logBytes)
    budget.track(() => this.ring.bytes + this.heapBytes)
  }

  /** Whether the log has any entry besides the newest. */
  get hasOldEntries(): boolean {
    return this.end - this.start > 1
  }

  at(offset: number): LogEntry | undefined {
    return this.entries[this.indexOf(offset)]
  }

  append(now: number, runs: readonly LoggedRun[], messages: readonly Messages[]): void {
    const { frame, positions } = encodeRuns(runs, messages, this.ring.allocate)
    // Copy the positions into the log's records, because keeping the array would need more heap.
    for (let index = 0; index < runs.length; index++) {
      runs[index].headStart = positions[index].headStart
      runs[index].payloadStart = positions[index].payloadStart
    }
    this.entries.push({ runs, frame, segment: this.ring.current })
    this.end++
    this.heapBytes += heapBytesOf(runs)
    this.trim(now)
  }

  /**
   * Drops the oldest entries while the log exceeds a limit. An entry that a linked peer has not
   * been sent yet is dropped only if the memory budget is exhausted.
   */
  trim(now: number): void {
    const { limits, ring, budget } = this
    let firstUnread: number | undefined
    while (this.hasOldEntries) {
      const index = this.indexOf(this.start)
      const oldest = this.entries[index]
      if (oldest === undefined) return
      const isBeyondLimit =
        ring.bytes > limits.logBytes ||
        this.heapBytes > limits.logHeapBytes ||
        now - oldest.runs[0].publishedAt > limits.logMs
      if (!isBeyondLimit && budget.room > 0) return
      firstUnread ??= this.firstUnread()
      if (this.start >= firstUnread) {
        if (budget.room > 0) return
        budget.refuse()
      }
      this.start++
      this.entries[index] = undefined
      if (2 * index > this.entries.length) this.entries = this.entries.slice(index)
      this.heapBytes -= heapBytesOf(oldest.runs)
      ring.release(oldest.segment, oldest.frame.length)
      for (const run of oldest.runs) run.topic.dropped(run)
    }
  }

  /**
   * The offset of the oldest entry that has yet to be sent on some open link, or `end` if there is
   * none.
   */
  private firstUnread(): number {
    let offset = this.end
    for (const { link } of this.peers.values()) offset = Math.min(offset, link?.cursor ?? offset)
    return offset
  }

  private indexOf(offset: number): number {
    return this.entries.length - (this.end - offset)
  }
}

function heapBytesOf(runs: readonly LoggedRun[]): number {
  return ENTRY_HEAP_BYTES + RUN_HEAP_BYTES * runs.length
}
