/** Starts a timer that keeps the process alive, and that fires even after the node has closed. */
type After = (delayMs: number, task: () => void) => unknown

const PAUSE_MS = 1

/**
 * Slows down the calls that a leaving process refuses. A refusal needs no I/O, so a loop that
 * repeats its call would never let the event loop run, and the shutdown could not go on.
 */
export class LateCalls {
  isLeaving = false
  private readonly after: After
  private pausing: Promise<void> | undefined

  constructor(after: After) {
    this.after = after
  }

  /** Returns the call's result. If the process is leaving, a rejection first waits for `pause`. */
  paced<Result>(call: Promise<Result>): Promise<Result> {
    if (!this.isLeaving) return call
    return call.catch(async (error: unknown) => {
      await this.pause()
      throw error
    })
  }

  /**
   * Waits if another call has just been refused. A single call does not wait, because the process
   * might exit before the application has learned of the refusal.
   */
  async pause(): Promise<void> {
    const { pausing } = this
    this.pausing ??= new Promise((resolve) => {
      this.after(PAUSE_MS, () => {
        this.pausing = undefined
        resolve()
      })
    })
    await pausing
  }
}
