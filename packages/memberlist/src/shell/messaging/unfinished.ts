import { type Clock, systemClock, within } from '../../clock.ts'
import { CallbackQueue } from '../events/callback-queue.ts'

/** An `ask` may have no timeout, so `leave` waits for its answer only this long after the call. */
const ASK_GRACE_MS = 250

/** The work that has begun between two calls of `settled`. */
export interface Generation {
  running: number
  onEnded?: () => void
}

/**
 * Tracks work in progress, so that a graceful stop can wait for it. It only counts, because keeping
 * a promise for each message would slow down a burst.
 */
class Unfinished {
  private running = 0
  private current: Generation = { running: 0 }
  private earlier = Promise.resolve()

  get size(): number {
    return this.running
  }

  /** Counts one piece of work, until the result is passed to `end`. */
  begin(): Generation {
    this.running++
    this.current.running++
    return this.current
  }

  end(generation: Generation): void {
    this.running--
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

/** The application's calls of `ask`. They count only until the newest is `ASK_GRACE_MS` old. */
class UnfinishedAsks extends Unfinished {
  private deadline = 0

  override begin(): Generation {
    this.deadline = systemClock.now() + ASK_GRACE_MS
    return super.begin()
  }

  override async settled(): Promise<void> {
    const leftMs = this.deadline - systemClock.now()
    if (leftMs > 0) await within(systemClock, leftMs, super.settled(), true)
  }
}

/** Requests in both directions, including the recent calls of `ask`. */
class UnfinishedRequests extends Unfinished {
  readonly asks = new UnfinishedAsks()

  override get size(): number {
    return super.size + this.asks.size
  }

  override async settled(): Promise<void> {
    await Promise.all([super.settled(), this.asks.settled()])
  }

  settledExceptAsks(): Promise<void> {
    return super.settled()
  }
}

/** The work that `leave` and closing links wait for. */
export class UnfinishedWork {
  /** The calls of `sendReliable`. */
  readonly messages = new Unfinished()
  /** The calls of `request` and `ask`, and the incoming requests whose caller still waits. */
  readonly requests = new UnfinishedRequests()
  /** The handlers and `message` listeners that have yet to be called. */
  readonly callbacks: CallbackQueue

  constructor(clock: Pick<Clock, 'now'>) {
    this.callbacks = new CallbackQueue(clock)
  }
}
