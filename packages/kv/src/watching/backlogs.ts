import { Queue } from '@hearsay/memberlist/internal'
import { kvLimits } from '../limits.ts'
import { type StoredChange, valueBytesOf } from './stored-change.ts'

/** The estimated memory of a kept change, in addition to its key and value. */
const CHANGE_BYTES = 640
/** The estimated memory of a change's place in one backlog. */
const PLACE_BYTES = 64
/** The backlogs may use at most this part of the heap, so that they cannot exhaust a small one. */
const SHARE_OF_HEAP = 1 / 16
/** Making room sorts all backlogs, so it frees enough for many further changes. */
const SHARE_AFTER_TRIM = 0.75

/** A change that has left the log, and that at least one watcher has yet to read. */
export interface KeptChange {
  readonly number: number
  change: StoredChange
  /** The number of backlogs that hold the change. */
  holders: number
}

/** The changes that have left the log before one watcher has read them, oldest first. */
export class Backlog {
  readonly changes = new Queue<KeptChange>()
  valueBytes = 0
  /**
   * Makes the watcher give up its unread changes and start again with a snapshot. `Backlogs.trim`
   * relies on this callback to empty the backlog.
   */
  readonly evict: () => void

  constructor(evict: () => void) {
    this.evict = evict
  }
}

/**
 * Holds the backlogs of all watchers of a store within one memory limit. A change that several
 * watchers wait for is kept once.
 */
export class Backlogs {
  /** The estimated memory of all backlogs. */
  bytes = 0
  private readonly maxBytes: number
  private readonly nonEmpty = new Set<Backlog>()

  constructor(heapBytes: number) {
    this.maxBytes = Math.min(kvLimits.changeBytes, SHARE_OF_HEAP * heapBytes)
  }

  push(backlog: Backlog, kept: KeptChange): void {
    backlog.changes.push(kept)
    backlog.valueBytes += valueBytesOf(kept.change)
    this.nonEmpty.add(backlog)
    this.bytes += PLACE_BYTES + (kept.holders++ === 0 ? memoryOf(kept.change) : 0)
  }

  shift(backlog: Backlog): KeptChange | undefined {
    const kept = backlog.changes.shift()
    if (kept === undefined) return undefined
    backlog.valueBytes -= valueBytesOf(kept.change)
    if (backlog.changes.size === 0) this.nonEmpty.delete(backlog)
    this.bytes -= PLACE_BYTES + (--kept.holders === 0 ? memoryOf(kept.change) : 0)
    return kept
  }

  clear(backlog: Backlog): void {
    while (backlog.changes.size > 0) this.shift(backlog)
  }

  /**
   * Evicts watchers if the backlogs exceed their limit. The largest backlogs go first, so that a
   * stalled watcher of busy keys does not cost a watcher of quiet keys its place.
   */
  trim(): void {
    if (this.bytes <= this.maxBytes) return
    for (const backlog of [...this.nonEmpty].sort((one, other) => sizeOf(other) - sizeOf(one))) {
      if (this.bytes <= SHARE_AFTER_TRIM * this.maxBytes) return
      backlog.evict()
    }
  }
}

function sizeOf({ changes, valueBytes }: Backlog): number {
  return valueBytes + changes.size * CHANGE_BYTES
}

function memoryOf(change: StoredChange): number {
  return CHANGE_BYTES + 2 * change.key.length + valueBytesOf(change)
}
