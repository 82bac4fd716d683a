import { type Stop, stopOf } from '../../common/emitter.ts'
import type { Activity } from '../../runtime/runtime.ts'

/**
 * Keeps the Node.js process running while hearsay has work or subscriptions, and lets it exit
 * otherwise.
 */
export class KeepAlive {
  /** The number of open-ended registrations, such as subscriptions and handlers. */
  private registrations = 0
  private working = 0
  private isEnding = false
  private isOver = false
  private isAlone: boolean
  private activity: Activity = 'idle'
  private readonly report: (activity: Activity) => void

  /**
   * @param isAlone true in a test run, where the process looks for no peers. No other process can
   * send it a message, so subscriptions do not keep it alive until a peer appears.
   */
  constructor(report: (activity: Activity) => void, isAlone = false) {
    this.report = report
    this.isAlone = isAlone
  }

  /** Records that a peer has appeared. */
  met(): void {
    this.isAlone = false
    this.update()
  }

  hold(): void {
    this.registrations++
    this.update()
  }

  release(): void {
    this.registrations--
    this.update()
  }

  /**
   * Called when the process begins to leave. From then on, only work in progress keeps it alive.
   */
  ending(): void {
    this.isEnding = true
    this.update()
  }

  /** Stops keeping the process alive, even for work in progress. */
  end(): void {
    this.isOver = true
    this.update()
  }

  /**
   * Adds a registration, such as a subscription, which normally keeps the process alive. The
   * returned function calls the `end` callback and removes the registration.
   */
  until(end: () => void): Stop {
    this.hold()
    let isOver = false
    return stopOf(() => {
      if (isOver) return
      isOver = true
      end()
      this.release()
    })
  }

  /** Registers work in progress, which keeps the process alive even after it has begun to leave. */
  began(): void {
    this.working++
    this.update()
  }

  finished(): void {
    this.working--
    this.update()
  }

  async during<Result>(work: Promise<Result>): Promise<Result> {
    this.began()
    try {
      return await work
    } finally {
      this.finished()
    }
  }

  private update(): void {
    const isListening = this.registrations > 0 && !this.isEnding && !this.isAlone
    const waiting = isListening ? 'listening' : 'idle'
    const activity = this.isOver ? 'stopped' : this.working > 0 ? 'working' : waiting
    if (activity === this.activity) return
    this.activity = activity
    this.report(activity)
  }
}
