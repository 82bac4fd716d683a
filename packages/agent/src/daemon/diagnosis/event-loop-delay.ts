const everyMs = 250
/** The number of timer ticks that are kept, which covers ten seconds. */
const maxTicks = 40
/**
 * The timer delay at which a process counts as overloaded. It is a fifth of the default probe
 * timeout.
 */
const overloadedMs = 100

/**
 * Measures how late timers fire. A lasting delay means that the process lacks CPU time. It may then
 * suspect healthy members, because their acks are still waiting unread in its socket.
 */
export class EventLoopDelay implements Disposable {
  private readonly timer = setInterval(() => this.tick(), everyMs).unref()
  private readonly ticks: number[] = []
  private last = performance.now()

  /**
   * The median timer delay of the last ten seconds, or undefined if it is low. The median ignores a
   * single long pause.
   */
  get overloadMs(): number | undefined {
    const sorted = this.ticks.toSorted((a, b) => a - b)
    // Take the 20th longest delay, which is the median of a full window. In a new process the
    // window is not full yet, and the missing ticks then count as on time.
    const median = sorted.at(-maxTicks / 2) ?? 0
    return median >= overloadedMs ? Math.round(median) : undefined
  }

  [Symbol.dispose](): void {
    clearInterval(this.timer)
  }

  private tick(): void {
    const now = performance.now()
    this.ticks.push(now - this.last - everyMs)
    this.last = now
    if (this.ticks.length > maxTicks) this.ticks.shift()
  }
}
