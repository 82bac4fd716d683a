import type { Clock } from '../runtime/runtime.ts'

/**
 * A logical clock that orders the rate limit calls of all processes. It advances with the monotonic
 * clock, and jumps forward when it receives a higher time. All processes therefore follow the clock
 * that is furthest ahead.
 *
 * The methods take the monotonic time in ms as `now`.
 */
export class LogicalClock {
  private readonly clock: Pick<Clock, 'now' | 'wallNow'>
  private offset = Number.NEGATIVE_INFINITY
  private last = 0

  constructor(clock: Pick<Clock, 'now' | 'wallNow'>) {
    this.clock = clock
    this.catchUp()
  }

  /**
   * Advances this clock to the wall clock if it lags, as it does after the machine was suspended
   * and the monotonic clock stopped.
   */
  catchUp(): void {
    this.offset = Math.max(this.offset, this.clock.wallNow() - this.clock.now())
  }

  get isUsed(): boolean {
    return this.last > 0
  }

  /** Returns a time that is later than every time that this process has issued or received. */
  next(now: number): number {
    this.last = Math.max(now + this.offset, this.last * (1 + Number.EPSILON))
    return this.last
  }

  hear(now: number, number: number): void {
    this.last = Math.max(this.last, number)
    this.offset = Math.max(this.offset, number - now)
  }
}
