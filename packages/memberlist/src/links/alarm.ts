/**
 * The one timer of the links. Requests may time out twenty times a second, and checking all peers
 * each time would cost too much, so that check has a deadline of its own.
 */
export class Alarm {
  private readonly wakeAfter: (delayMs: number) => void
  private fireAt = Number.POSITIVE_INFINITY
  private watchAt = Number.POSITIVE_INFINITY

  /** @param wakeAfter sets the timer, in place of what it was set to */
  constructor(wakeAfter: (delayMs: number) => void) {
    this.wakeAfter = wakeAfter
  }

  /** The timer fires within this time. */
  fireAfter(now: number, delayMs: number): void {
    if (this.fireAt <= now + delayMs) return
    this.fireAt = now + delayMs
    this.wakeAfter(delayMs)
  }

  /** All peers are checked within this time. */
  watchAfter(now: number, delayMs: number): void {
    this.watchAt = Math.min(this.watchAt, now + delayMs)
    this.fireAfter(now, delayMs)
  }

  /** How long the check of all peers is overdue. */
  lateMs(now: number): number {
    return Math.max(0, now - this.watchAt)
  }

  /** The timer has fired. Returns whether all peers are due to be checked. */
  fired(now: number): boolean {
    this.fireAt = Number.POSITIVE_INFINITY
    const isDue = now >= this.watchAt
    if (isDue) this.watchAt = Number.POSITIVE_INFINITY
    else this.fireAfter(now, Math.ceil(this.watchAt - now))
    return isDue
  }
}
