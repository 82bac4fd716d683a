/** Records until when bulk data on a slow line was under way, for the waits that the manual states. */
export class BulkWaits {
  /** When a running process last lacked some of the data, or Infinity while one still does. */
  missingAt = Number.NEGATIVE_INFINITY
  /** The same for keys that were written under a lock. That lock's next holders wait for them. */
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
