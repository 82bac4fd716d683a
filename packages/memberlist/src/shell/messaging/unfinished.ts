import type { Clock } from '../../clock.ts'
import { CallbackQueue } from '../events/callback-queue.ts'

/** The work that has begun between two calls of `settled`. */
interface Generation {
  running: number
  onEnded?: () => void
}

/**
 * Tracks work in progress, so that a graceful stop can wait for it. It only counts, because keeping
 * a promise for each message would slow down a burst.
 */
class Unfinished {
  size = 0
  private current: Generation = { running: 0 }
  private earlier = Promise.resolve()

  /** Counts one piece of work, until the result is passed to `end`. */
  begin(): Generation {
    this.size++
    this.current.running++
    return this.current
  }

  end(generation: Generation): void {
    this.size--
    if (--generation.running === 0) generation.onEnded?.()
  }

  track<Result>(work: Promise<Result>): Promise<Result> {
    const generation = this.begin()
    return work.finally(() => this.end(generation))
  }

  /** Resolves when the work that is in progress now has ended. Later work is not awaited. */
  settled(): Promise<void> {
    const { current, earlier } = this
    if (current.running === 0) return earlier
    this.current = { running: 0 }
    this.earlier = new Promise((resolve) => (current.onEnded = () => resolve(earlier)))
    return this.earlier
  }
}

/** Counts work that may never end, so that `leave` can tell whether the member is quiet. */
class Activity {
  running = 0
  finished = 0

  readonly finish = (): void => {
    this.running--
    this.finished++
  }
}

/** The work that `leave` and closing links wait for. */
export class UnfinishedWork {
  /** The calls of `sendReliable`. */
  readonly messages = new Unfinished()
  /** The calls of `request`, and the incoming requests whose caller still waits. */
  readonly requests = new Unfinished()
  /** The calls of `ask` and of async `message` listeners, and streams that may carry a message. */
  readonly activity = new Activity()
  /** The handlers and `message` listeners that have yet to be called. */
  readonly callbacks: CallbackQueue

  constructor(clock: Pick<Clock, 'now'>) {
    this.callbacks = new CallbackQueue(clock)
  }
}
