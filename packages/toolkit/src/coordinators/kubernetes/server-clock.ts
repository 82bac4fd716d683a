/** How much faster or slower than ours the server's clock may run. */
const DRIFT = 0.001

/**
 * Tracks a lower and an upper bound on the API server's time, from the Date headers of its
 * responses, so that lease expiry never depends on a pod's wall clock. A header has only whole
 * seconds, but several headers narrow the bounds. All parameters that end in `At` are readings of
 * the monotonic clock.
 */
export class ServerClock {
  private lowOffset = Number.NEGATIVE_INFINITY
  private highOffset = Number.POSITIVE_INFINITY
  private observedAt = 0

  observe(date: number, sentAt: number, receivedAt: number): void {
    const low = date - receivedAt
    const high = date + 1_000 - sentAt
    const drift = (receivedAt - this.observedAt) * DRIFT
    this.observedAt = receivedAt
    this.lowOffset = Math.max(low, this.lowOffset - drift)
    this.highOffset = Math.min(high, this.highOffset + drift)
    if (this.lowOffset <= this.highOffset) return
    // The bounds contradict each other, so start over. The server's clock was changed, or another
    // server answered.
    this.lowOffset = low
    this.highOffset = high
  }

  earliest(at: number): number {
    return Math.floor(at + this.lowOffset)
  }

  latest(at: number): number {
    return Math.ceil(at + this.highOffset)
  }
}
