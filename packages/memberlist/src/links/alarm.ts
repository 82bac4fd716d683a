/**
 * Manages the single timer of the links. Request timeouts may fire it many times a second. Checking
 * all peers that often would be too expensive, so that check has its own deadline.
 */
export class Alarm {
  private readonly wakeAfter: (delayMs: number) => void
  private fireAt = Number.POSITIVE_INFINITY
  private watchAt = Number.POSITIVE_INFINITY

  /** @param wakeAfter sets the timer, replacing its previous delay */
  constructor(wakeAfter: (delayMs: number) => void) {
    this.wakeAfter = wakeAfter
  }

  /** Makes sure that the timer fires within `delayMs`. */
  fireAfter(now: number, delayMs: number): void {
    if (this.fireAt <= now + delayMs) return
    this.fireAt = now + delayMs
    this.wakeAfter(delayMs)
  }

  /** Makes sure that the periodic check of all peers runs within `delayMs`. */
  watchAfter(now: number, delayMs: number): void {
    this.watchAt = Math.min(this.watchAt, now + delayMs)
    this.fireAfter(now, delayMs)
  }

  /** How late the periodic check of all peers is, or 0 if its deadline has not passed. */
  lateMs(now: number): number {
    return Math.max(0, now - this.watchAt)
  }

  /**
   * Call this when the timer fires. Returns whether it is time for the periodic check of all peers.
   */
  fired(now: number): boolean {
    this.fireAt = Number.POSITIVE_INFINITY
    const isDue = now >= this.watchAt
    if (isDue) this.watchAt = Number.POSITIVE_INFINITY
    else this.fireAfter(now, Math.ceil(this.watchAt - now))
    return isDue
  }
}
