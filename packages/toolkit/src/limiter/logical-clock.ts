import type { Clock } from '../runtime/runtime.ts'

/**
 * Numbers calls in the order in which they were made at any process. It runs with the monotonic
 * clock, and jumps to any higher number that it hears, so all processes follow the one that is
 * furthest ahead. It starts at the wall time, since releases up to 0.6 number their resets with that.
 * Each call passes the monotonic time in ms.
 */
export class LogicalClock {
  private offset: number
  private last = 0

  constructor(clock: Pick<Clock, 'now' | 'wallNow'>) {
    this.offset = clock.wallNow() - clock.now()
  }

  /** A number above all that this process has given out or heard. */
  next(now: number): number {
    this.last = Math.max(now + this.offset, this.last * (1 + Number.EPSILON))
    return this.last
  }

  hear(now: number, number: number): void {
    this.last = Math.max(this.last, number)
    this.offset = Math.max(this.offset, number - now)
  }
}
