import type { Line } from '../../../packages/virtual/src/line.ts'

/** Records until when bulk data on a slow line was under way, for the waits that the manual states. */
export class BulkWaits {
  readonly lines: Line[] = []
  /**
   * When all the data had arrived and the lines had drained, or Infinity until then. A repair from a
   * third process can keep a line full after the writer's own copy has arrived.
   */
  drainedAt = Number.NEGATIVE_INFINITY
  /** When a process last lacked keys that were written under a lock. The next holders wait for them. */
  lockedAt = Number.NEGATIVE_INFINITY
  /** Whether the writer of the data that is under way held a lock. */
  isLocked = false
  /** That writer's id until its `lock` call returns, which waits for the confirmations. */
  holder: string | undefined
  /**
   * When each process last lacked keys that it copies before it takes any lock: all keys while it
   * joins, and later those that were written under a lock and have reached a third process.
   */
  readonly copyingAt = new Map<string, number>()
}
