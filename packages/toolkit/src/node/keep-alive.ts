import { LONGEST_TIMEOUT_MS } from '@hearsay/memberlist/internal'
import { type Stop, stopOf } from '../common/emitter.ts'

/** Keeps the process running as long as there is something to wait for, and no longer. */
export class KeepAlive {
  /** The number of things that last until they are stopped, such as subscriptions. */
  private standing = 0
  private working = 0
  private isEnding = false
  private isOver = false
  private isAlone: boolean
  /** It never does anything. Beside making a new one for each question, turning it on costs nothing. */
  private readonly timer = setInterval(() => undefined, LONGEST_TIMEOUT_MS).unref()

  /**
   * @param isAlone nobody is looked for, as in a test run: until somebody comes, nothing can arrive
   * that would be worth waiting for
   */
  constructor(isAlone = false) {
    this.isAlone = isAlone
  }

  /** Another process is there. */
  met(): void {
    this.isAlone = false
    this.update()
  }

  hold(): void {
    this.standing++
    this.update()
  }

  release(): void {
    this.standing--
    this.update()
  }

  /** The process was asked to end. It still waits for work in progress, but for nothing else. */
  ending(): void {
    this.isEnding = true
    this.update()
  }

  /** Stops waiting for anything. */
  end(): void {
    this.isOver = true
    this.update()
  }

  /** Keeps the process alive until the returned function is called, which also calls `end`. */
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

  /** Work has begun that the process waits for, even when it was asked to end. */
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
    const isStanding = this.standing > 0 && !this.isEnding && !this.isAlone
    if (this.isOver) clearInterval(this.timer)
    else if (this.working > 0 || isStanding) this.timer.ref()
    else this.timer.unref()
  }
}
