import { nextTurn, sleep } from '../common/timing.ts'
import type { Clock } from '../runtime/runtime.ts'

const FIRST_LIMIT = 64
const ROUND_MS = 250
/** How long a `close` may acceptably wait in the queue of a connection pool. */
const QUEUED_MS = 1_000
/**
 * If less than this fraction of the running `close` calls finishes within `ROUND_MS`, those calls
 * are slow, hanging, or waiting for an object that is still queued. The concurrency limit is then
 * doubled.
 */
const STALLED = 1 / 10
/**
 * By default, Docker kills a process this long after the stop signal. The process cannot query the
 * actual setting.
 */
const DOCKER_GRACE_MS = 10_000
/**
 * A safety margin before Docker kills the process. It covers the wait for the next adjustment of
 * the concurrency limit, and the time to start thousands of `close` calls.
 */
const MARGIN_MS = 1_000

/**
 * Limits how many `close` functions of one object type run at once while the process leaves.
 * Thousands at once would time out in the queue of the application's connection pool.
 *
 * But a delayed `close` has less time before the deadline. So the limit is adjusted in rounds: it
 * grows to the number of calls that finish within `QUEUED_MS`, at most doubling per round, and it
 * is removed halfway to the deadline. If the calls are slow without waiting for each other, a limit
 * does not help, so it is removed early enough for them to finish before Docker kills the process.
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
   * The shortest and longest durations of closes. Closes under `ROUND_MS` are ignored, because they
   * may have had nothing to save.
   */
  private shortestMs = Number.POSITIVE_INFINITY
  private shortestInRoundMs = Number.POSITIVE_INFINITY
  private longestMs = 0

  constructor(clock: Clock, deadline: number, signalledAt = clock.now()) {
    this.clock = clock
    this.graceEndsAt = signalledAt + DOCKER_GRACE_MS
    this.liftAt = (clock.now() + deadline) / 2
    // With so little time left, use no limit: the deadline would come before a pool's timeout.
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

  /** Moves an object to the front of the queue, even if it is only queued later. */
  prefer(key: string): void {
    if (!this.running.has(key)) this.preferred.add(key)
  }

  /**
   * Whether the `close` calls are slow without waiting for each other. If they were queueing for a
   * connection pool, every call in this round would wait, and none would be about as fast as the
   * fastest call so far.
   */
  private get areIndependent(): boolean {
    // Until some close has taken this long, a pool's queue may still be building up.
    if (this.longestMs < QUEUED_MS) return false
    return this.shortestInRoundMs < this.shortestMs + QUEUED_MS / 2
  }

  /**
   * Whether Docker's default grace period is about to end. Returns false after that period, because
   * a process that is still running must have been given a longer one.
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
    // Let the closes that have nothing to save finish first, because they say nothing about the
    // speed of the rest.
    await nextTurn(clock)
    const [before, begunAt] = [[...running.keys()], clock.now()]
    await sleep(clock, Math.max(0, Math.min(ROUND_MS, liftAt - begunAt)))
    // Read the sockets first. If this thread was blocked, the replies that the closes are waiting
    // for may already have arrived.
    await nextTurn(clock)
    const ended = before.filter((key) => !running.has(key)).length / before.length
    // If the round took longer than planned, a blocked event loop may have given the `close` calls
    // extra time, or may have delayed them. Each of the two tests below assumes whichever case
    // makes it less likely to raise the limit.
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
