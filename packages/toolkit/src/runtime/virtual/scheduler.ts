import { realTimers } from '@hearsay/memberlist/internal'
import { EventQueue } from '@hearsay/virtual'

/**
 * A message on the virtual LAN arrives within this time. So if no event is scheduled that soon, and
 * the network has no extra latency, no message is in flight.
 */
const QUIET_MS = 2
/**
 * The time limit of `settle`, so that an application which sends continuously cannot block it
 * forever.
 */
const LONGEST_SETTLE_MS = 250
/** On a slow network, `settle` gets extra time: enough for this many one-way trips. */
const LONGEST_SETTLE_TRIPS = 12
/**
 * After this many events, the real event loop gets a turn, so that the test runner's timeout can
 * fire.
 */
const EVENTS_PER_TURN = 4_096

const { setImmediate, nextTick } = realTimers

/**
 * Virtual time for code that uses promises. The scheduler runs one event, lets all microtasks
 * finish, and then runs the next. Time advances while a `hold` is active or `settle` is waiting.
 * Otherwise it stops as soon as no event is due within `QUIET_MS`.
 */
export class Scheduler {
  now = 0
  /** The number of events that have run. */
  events = 0
  /** The one-way latency of a message, in addition to the half millisecond of a LAN. */
  readonly latencyMs: number
  private readonly queue = new EventQueue<() => void>()
  private readonly settling: { readonly until: number; readonly resolve: () => void }[] = []
  private readonly ticks: (() => void)[] = []
  private holds = 0
  private isRunning = false
  private inFlightUntil = 0

  constructor(latencyMs = 0) {
    this.latencyMs = latencyMs
  }

  after(delayMs: number, task: () => void): void {
    this.queue.add(this.now + delayMs, task)
    this.wake()
  }

  /** Runs the task after the microtasks of the current event, and before the next event. */
  afterPromises(task: () => void): void {
    this.ticks.push(task)
    this.wake()
  }

  /**
   * Keeps virtual time moving until the returned function is called. Call that function only once.
   */
  hold(): () => void {
    this.holds++
    this.wake()
    return () => {
      this.holds--
    }
  }

  /** Advances time until the promise settles. */
  during<Result>(work: Promise<Result>): Promise<Result> {
    return work.finally(this.hold())
  }

  advance(durationMs: number): Promise<void> {
    return this.during(new Promise((resolve) => this.after(durationMs, resolve)))
  }

  /**
   * Resolves when no message is in flight, or after a time limit if messages keep coming. Callers
   * continue in the order in which they called.
   */
  settle(): Promise<void> {
    // Allow a round trip for connections that are still being opened, and have not written anything
    // yet.
    this.expectArrival(2)
    this.wake()
    const until = this.now + LONGEST_SETTLE_MS + LONGEST_SETTLE_TRIPS * this.latencyMs
    return new Promise((resolve) => this.settling.push({ until, resolve }))
  }

  /**
   * Records that a message may be in flight for `trips` times the one-way latency, so that `settle`
   * waits for it. It does nothing on a network without extra latency.
   */
  protected expectArrival(trips: number): void {
    if (this.latencyMs === 0) return
    this.inFlightUntil = Math.max(this.inFlightUntil, this.now + trips * this.latencyMs + QUIET_MS)
  }

  private wake(): void {
    if (this.isRunning) return
    this.isRunning = true
    void this.run()
  }

  private async run(): Promise<void> {
    // Start from a microtask. A `nextTick` that is requested from a microtask runs only after all
    // other microtasks, which the loop below relies on.
    await Promise.resolve()
    for (let events = 1; this.isRunning; events++) {
      const wait = events % EVENTS_PER_TURN === 0 ? setImmediate : nextTick
      await new Promise<void>((resolve) => void wait(resolve))
      try {
        const tick = this.ticks.shift()
        if (tick === undefined) this.step()
        else tick()
      } catch (error) {
        // Rethrow the error outside the loop. As with a real timer, it becomes an uncaught
        // exception, and other events still run.
        nextTick(() => {
          throw error
        })
      }
    }
  }

  private step(): void {
    const { queue, settling } = this
    const isQuiet = queue.nextAt > this.now + QUIET_MS
    const hasArrived = isQuiet && (queue.length === 0 || queue.nextAt > this.inFlightUntil)
    if (settling.length > 0 && (hasArrived || this.now >= settling[0].until)) {
      for (const { resolve } of settling.splice(0)) resolve()
    } else if (queue.length === 0 || (isQuiet && this.holds + settling.length === 0)) {
      this.isRunning = false
    } else {
      this.now = queue.nextAt
      this.events++
      queue.take()()
    }
  }
}
