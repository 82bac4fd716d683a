const everyMs = 250
/** The number of timer ticks that are kept, which covers ten seconds. */
const maxTicks = 40
/**
 * The timer delay at which a process counts as overloaded. It is a fifth of the default probe
 * timeout.
 */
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

  /**
   * The median timer delay of the last ten seconds, or undefined if it is low. The median ignores a
   * single long pause.
   */
  get overloadMs(): number | undefined {
    const sorted = this.ticks.toSorted((a, b) => a - b)
    // The median is counted from the top, so that the missing ticks of a new process count as
    // punctual.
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
