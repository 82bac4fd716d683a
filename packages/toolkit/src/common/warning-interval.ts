/** Rate-limits a recurring warning, so that it does not flood the log. */
export class WarningInterval {
  private readonly intervalMs: number
  private nextAt = Number.NEGATIVE_INFINITY

  constructor(intervalMs = 60_000) {
    this.intervalMs = intervalMs
  }

  /** Returns whether the warning may be logged now, and if so starts the next interval. */
  admit(now: number): boolean {
    if (now < this.nextAt) return false
    this.nextAt = now + this.intervalMs
    return true
  }
}
