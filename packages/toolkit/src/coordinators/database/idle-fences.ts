import { systemClock } from '@hearsay/memberlist/internal'

const INTERVAL_MS = 1_000

/**
 * A sentence for the warning about a transaction that called `fence` and has outlived its lease.
 * The sentence explains why hearsay has not ended the transaction.
 */
export const STILL_AT_WORK =
  'hearsay leaves it open because it still runs statements or heartbeats, or because of its `idleTimeoutMs`.'

/**
 * Ends the transactions that called `fence` and then went idle because their process froze. It
 * looks for them at most once a second.
 */
export class IdleFences {
  private readonly end: (leases: readonly string[]) => Promise<void>
  private lookedAt = Number.NEGATIVE_INFINITY

  /** @param end closes the connections whose idle transactions block these leases */
  constructor(end: (leases: readonly string[]) => Promise<void>) {
    this.end = end
  }

  /**
   * Ends, in the background, the idle transactions that called `fence` for these leases.
   * @param leases the leases that have expired or been released, but could not be acquired
   */
  close(leases: readonly string[]): void {
    if (leases.length === 0 || systemClock.now() < this.lookedAt + INTERVAL_MS) return
    this.lookedAt = systemClock.now()
    // Ignore a failure. The next attempt to acquire the lease tries again.
    this.end(leases).catch(() => undefined)
  }
}
