import { systemClock } from '@hearsay/memberlist/internal'

const INTERVAL_MS = 1_000

/**
 * The part of a warning that explains why hearsay did not end a fenced transaction whose lease is
 * over.
 */
export const STILL_AT_WORK =
  'hearsay leaves it open because it still runs statements or heartbeats, or because of its `idleTimeoutMs`.'

/** Looks for the fenced transactions of frozen holders, at most once a second. */
export class IdleFences {
  private readonly end: (leases: readonly string[]) => Promise<void>
  private lookedAt = Number.NEGATIVE_INFINITY

  /** @param end closes the connections whose idle transactions block these leases */
  constructor(end: (leases: readonly string[]) => Promise<void>) {
    this.end = end
  }

  /**
   * Ends idle fenced transactions in the background.
   * @param leases the leases that are over but could not be acquired
   */
  close(leases: readonly string[]): void {
    if (leases.length === 0 || systemClock.now() < this.lookedAt + INTERVAL_MS) return
    this.lookedAt = systemClock.now()
    // Ignore a failure. The next attempt to acquire the lease tries again.
    this.end(leases).catch(() => undefined)
  }
}
