import type { Clock } from '../runtime/runtime.ts'

/**
 * Numbers calls in the order in which they were made at any process. It runs with the monotonic
 * clock, and jumps to any higher number that it hears, so all processes follow the one that is
 * furthest ahead. It keeps up with the wall time, with which releases up to 0.6 number their resets.
 * Each call passes the monotonic time in ms.
 */
export class LogicalClock {
  private readonly clock: Pick<Clock, 'now' | 'wallNow'>
  private offset = Number.NEGATIVE_INFINITY
  private last = 0

  constructor(clock: Pick<Clock, 'now' | 'wallNow'>) {
    this.clock = clock
    this.catchUp()
  }

  /** The monotonic clock stands still while the machine is suspended. */
  catchUp(): void {
    this.offset = Math.max(this.offset, this.clock.wallNow() - this.clock.now())
  }

  get isUsed(): boolean {
    return this.last > 0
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
