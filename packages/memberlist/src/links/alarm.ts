/**
 * The one timer of the links. Questions may time out twenty times a second, and a look at all peers
 * costs too much to come along each time. So that look has a time of its own.
 */
export class Alarm {
  private readonly wakeAfter: (delayMs: number) => void
  private ringAt = Number.POSITIVE_INFINITY
  private watchAt = Number.POSITIVE_INFINITY

  /** @param wakeAfter sets the timer, in place of what it was set to */
  constructor(wakeAfter: (delayMs: number) => void) {
    this.wakeAfter = wakeAfter
  }

  /** It rings by then. */
  ringAfter(now: number, delayMs: number): void {
    if (this.ringAt <= now + delayMs) return
    this.ringAt = now + delayMs
    this.wakeAfter(delayMs)
  }

  /** It rings by then, for a look at all peers. */
  watchAfter(now: number, delayMs: number): void {
    this.watchAt = Math.min(this.watchAt, now + delayMs)
    this.ringAfter(now, delayMs)
  }

  /** The timer has fired. True: it is time to look at all peers. */
  rang(now: number): boolean {
    this.ringAt = Number.POSITIVE_INFINITY
    const isDue = now >= this.watchAt
    if (isDue) this.watchAt = Number.POSITIVE_INFINITY
    else this.ringAfter(now, Math.ceil(this.watchAt - now))
    return isDue
  }
}
