import { systemClock } from '@hearsay/memberlist/internal'

const INTERVAL_MS = 1_000

/** Why a fenced transaction whose lease is over was reported, and not ended. */
export const STILL_AT_WORK =
  'hearsay leaves it open because it still runs statements or heartbeats, or because of its `idleTimeoutMs`.'

/** Looks for the fenced transactions of frozen holders, at most once a second. */
export class IdleFences {
  private readonly end: (leases: readonly string[]) => Promise<void>
  private lookedAt = Number.NEGATIVE_INFINITY

  /** @param end closes the connections whose idle transactions keep these leases */
  constructor(end: (leases: readonly string[]) => Promise<void>) {
    this.end = end
  }

  /** Works in the background. @param leases those that are over, and yet could not be taken */
  close(leases: readonly string[]): void {
    if (leases.length === 0 || systemClock.now() < this.lookedAt + INTERVAL_MS) return
    this.lookedAt = systemClock.now()
    // The next attempt to take the lease tries again.
    this.end(leases).catch(() => undefined)
  }
}
