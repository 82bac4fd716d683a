const EVERY_MS = 250
/** After this time, the others hear that this process hangs, and take over what it owned. */
export const STUCK_MS = 2_000

/** Measures how long the application's thread was blocked. */
export class Lag {
  /** Called when this thread runs again after it hung, and again when `isStuck` becomes false. */
  changed: () => void = () => undefined
  private tickedAt = performance.now()
  private lastMs = 0
  private readonly timer = setInterval(() => {
    const wasStuck = this.lastMs > STUCK_MS
    this.lastMs = this.lateMs()
    this.tickedAt = performance.now()
    if (wasStuck || this.lastMs > STUCK_MS) this.changed()
  }, EVERY_MS).unref()

  /** Of what blocks it now, for whoever is first to run after it; else as last measured. */
  get ms(): number {
    return Math.max(this.lastMs, this.lateMs())
  }

  /** It stood still for so long that others were told, at most a moment ago. */
  get isStuck(): boolean {
    return this.ms > STUCK_MS
  }

  end(): void {
    clearInterval(this.timer)
  }

  private lateMs(): number {
    return Math.max(0, Math.round(performance.now() - this.tickedAt - EVERY_MS))
  }
}
