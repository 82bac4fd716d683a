import { nextTurn, sleep } from '../common/timing.ts'
import type { Clock } from '../runtime/runtime.ts'

const FIRST_LIMIT = 64
const ROUND_MS = 250
/** How long a `close` function may acceptably wait for a pooled database connection. */
const QUEUED_MS = 1_000
/**
 * If less than this fraction of the running `close` calls finishes within `ROUND_MS`, we double the
 * concurrency limit. Such calls may be slow, hanging, or waiting for a `close` that is still
 * queued. Holding back the queued calls would help in none of these cases.
 */
const STALLED = 1 / 10
/**
 * By default, Docker kills a process this long after the stop signal. The process cannot query the
 * actual setting.
 */
const DOCKER_GRACE_MS = 10_000
/**
 * A safety margin for removing the concurrency limit before Docker kills the process. We may need
 * one more round to notice that time is short. Starting thousands of `close` calls takes time too.
 */
const MARGIN_MS = 1_000

/**
 * Limits how many `close` functions of one object type run at once while the process leaves.
 * Thousands at once would time out in the queue of the application's connection pool.
 *
 * But a delayed `close` has less time before the deadline. So we measure the throughput in rounds
 * of `ROUND_MS`, and raise the limit to as many calls as finish within `QUEUED_MS`. The limit at
 * most doubles per round. Halfway to the deadline, we remove it.
 *
 * A limit does not help calls that are slow without competing for a pool. For those, we remove it
 * early enough that they can finish before Docker kills the process.
 */
export class CloseQueue {
  private readonly clock: Clock
  private readonly liftAt: number
  private readonly graceEndsAt: number
  /**
   * The closes that are waiting to start, by the object's key. `running` and `preferred` use the
   * same keys.
   */
  private readonly waiting = new Map<string, () => void>()
  /** The running closes, each with its start time. */
  private readonly running = new Map<string, number>()
  private readonly preferred = new Set<string>()
  private limit = FIRST_LIMIT
  private isInRound = false
  /**
   * The shortest and longest durations of `close` calls so far. Calls that took less than
   * `ROUND_MS` are ignored, because they may have had no state to save and never used the database.
   */
  private shortestMs = Number.POSITIVE_INFINITY
  private shortestInRoundMs = Number.POSITIVE_INFINITY
  private longestMs = 0

  constructor(clock: Clock, deadline: number, signalledAt = clock.now()) {
    this.clock = clock
    this.graceEndsAt = signalledAt + DOCKER_GRACE_MS
    this.liftAt = (clock.now() + deadline) / 2
    // With so little time left, a limit is useless. The deadline would pass before a call could
    // time out in a connection pool's queue.
    if (this.liftAt <= clock.now() + QUEUED_MS) this.limit = Number.POSITIVE_INFINITY
  }

  /** Resolves when the object may run its `close`. The caller must call `end` afterwards. */
  begin(key: string): Promise<void> {
    return new Promise((start) => {
      this.waiting.set(key, start)
      this.advance()
    })
  }

  end(key: string): void {
    const now = this.clock.now()
    const tookMs = now - (this.running.get(key) ?? now)
    if (tookMs >= ROUND_MS) {
      this.shortestMs = Math.min(this.shortestMs, tookMs)
      this.shortestInRoundMs = Math.min(this.shortestInRoundMs, tookMs)
      this.longestMs = Math.max(this.longestMs, tookMs)
    }
    this.running.delete(key)
    this.advance()
  }

  /**
   * Gives an object's `close` priority over the others. This also works if that `close` has not
   * been queued yet.
   */
  prefer(key: string): void {
    if (!this.running.has(key)) this.preferred.add(key)
  }

  /**
   * Whether the `close` calls are slow on their own, and not because they queue for a connection
   * pool. In a queue, every call would have to wait, so even the fastest call of this round would
   * be clearly slower than the fastest so far.
   */
  private get areIndependent(): boolean {
    // A connection pool's queue takes time to build up. Until some `close` has taken `QUEUED_MS`,
    // we cannot rule out such a queue.
    if (this.longestMs < QUEUED_MS) return false
    return this.shortestInRoundMs < this.shortestMs + QUEUED_MS / 2
  }

  /**
   * Whether Docker's default grace period leaves only just enough time for the slowest `close`.
   * Returns false after that period, because a process that is still running must have been given a
   * longer one.
   */
  private get isGraceEnding(): boolean {
    const leftMs = this.graceEndsAt - this.clock.now()
    return leftMs > 0 && leftMs <= this.longestMs + MARGIN_MS
  }

  private advance(): void {
    const { waiting, running, preferred } = this
    for (const keys of [preferred, waiting.keys()]) {
      for (const key of keys) {
        if (running.size >= this.limit) break
        waiting.get(key)?.()
        if (!waiting.delete(key)) continue
        preferred.delete(key)
        running.set(key, this.clock.now())
      }
    }
    if (waiting.size > 0 && !this.isInRound) void this.measureRound()
  }

  private async measureRound(): Promise<void> {
    const { clock, running, liftAt } = this
    this.isInRound = true
    this.shortestInRoundMs = Number.POSITIVE_INFINITY
    // Before measuring, let the `close` calls that return at once finish. They would make the
    // others look faster than they are.
    await nextTurn(clock)
    const [before, begunAt] = [[...running.keys()], clock.now()]
    await sleep(clock, Math.max(0, Math.min(ROUND_MS, liftAt - begunAt)))
    // Let Node poll for I/O first. If the event loop was blocked, the replies that the `close`
    // calls are waiting for may have arrived but not been read yet.
    await nextTurn(clock)
    const ended = before.filter((key) => !running.has(key)).length / before.length
    // `rounds` exceeds 1 if a blocked event loop made the measurement take longer than planned. We
    // cannot tell whether the `close` calls made progress during the block. To avoid raising the
    // limit by mistake, `growth` assumes that they did, and the `STALLED` test assumes that they
    // did not.
    const rounds = (clock.now() - begunAt) / ROUND_MS
    const growth = (ended / rounds) * (QUEUED_MS / ROUND_MS)
    const isLifted = clock.now() >= liftAt || (this.isGraceEnding && this.areIndependent)
    if (isLifted) this.limit = Number.POSITIVE_INFINITY
    else if (ended * rounds < STALLED) this.limit *= 2
    else if (growth > 1) this.limit *= Math.min(2, growth)
    this.isInRound = false
    this.advance()
  }
}
