const everyMs = 250
/** Ten seconds. */
const maxTicks = 40
/** A fifth of the probe timeout. */
const overloadedMs = 100

/**
 * Measures how late timers fire. A lasting delay means that the process lacks CPU time. Its
 * suspicions are then unreliable, because the acks may be waiting in its own socket.
 */
export class EventLoopDelay implements Disposable {
  private readonly now: () => number
  private readonly timer: NodeJS.Timeout
  private readonly ticks: number[] = []
  private last: number

  constructor(now: () => number = () => performance.now()) {
    this.now = now
    this.last = now()
    this.timer = setInterval(() => this.tick(), everyMs)
    this.timer.unref()
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer)
  }

  /** The median of the last ten seconds, so that a single long pause does not count. Undefined if it is low. */
  get overloadMs(): number | undefined {
    const sorted = this.ticks.toSorted((a, b) => a - b)
    // Counted from the top, so that the ticks that a new process lacks count as punctual.
    const median = sorted.at(-maxTicks / 2) ?? 0
    return median >= overloadedMs ? Math.round(median) : undefined
  }

  private tick(): void {
    const now = this.now()
    this.ticks.push(now - this.last - everyMs)
    this.last = now
    if (this.ticks.length > maxTicks) this.ticks.shift()
  }
}
