import { nextTurn, sleep } from '../common/timing.ts'
import type { Clock } from '../runtime/runtime.ts'

const FIRST_LIMIT = 64
const ROUND_MS = 250
/** How long a close may wait in a pool's queue. */
const QUEUED_MS = 1_000
/** If a smaller part of them ends in a round, they are slow, hang, or wait for a queued object. */
const STALLED = 1 / 10
/** By default, Docker kills a process this long after the signal. The process cannot find that out. */
const DOCKER_GRACE_MS = 10_000
/** Covers the wait for the end of a round, and the work of starting thousands of closes. */
const MARGIN_MS = 1_000

/**
 * Paces the `close` functions of one type of object while the process leaves. Thousands at once would
 * time out in the queue of the application's connection pool.
 *
 * Holding a `close` back costs it time. So the limit grows to the number that ends in `QUEUED_MS`, at
 * most doubling in a round, and it is lifted halfway to the deadline. Closes that are slow without
 * waiting for each other gain nothing from it, so for them it is lifted in time for Docker's kill.
 */
export class CloseQueue {
  private readonly clock: Clock
  private readonly liftAt: number
  private readonly graceEndsAt: number
  /** All three are by the key of the object. */
  private readonly waiting = new Map<string, () => void>()
  /** When each began. */
  private readonly running = new Map<string, number>()
  private readonly preferred = new Set<string>()
  private limit = FIRST_LIMIT
  private isInRound = false
  /** How long closes took. Those under `ROUND_MS` are left out, since they may have saved nothing. */
  private shortestMs = Number.POSITIVE_INFINITY
  private shortestInRoundMs = Number.POSITIVE_INFINITY
  private longestMs = 0

  constructor(clock: Clock, deadline: number, signalledAt = clock.now()) {
    this.clock = clock
    this.graceEndsAt = signalledAt + DOCKER_GRACE_MS
    this.liftAt = (clock.now() + deadline) / 2
    // The deadline would come before a pool's timeout.
    if (this.liftAt <= clock.now() + QUEUED_MS) this.limit = Number.POSITIVE_INFINITY
  }

  /** Resolves when the object may run its `close`. It has to call `end` afterwards. */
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

  /** Moves an object to the front, also if it has yet to be queued. */
  prefer(key: string): void {
    if (!this.running.has(key)) this.preferred.add(key)
  }

  /** In a pool's queue every close waits, so none is about as quick as the first ones were. */
  private get areIndependent(): boolean {
    // Until one has taken this long, such a queue may still be building up.
    if (this.longestMs < QUEUED_MS) return false
    return this.shortestInRoundMs < this.shortestMs + QUEUED_MS / 2
  }

  /** A process that has outlived Docker's grace period has a longer one. */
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
    // Closes that have nothing to save end first, since they say nothing about the pace of the others.
    await nextTurn(clock)
    const [before, begunAt] = [[...running.keys()], clock.now()]
    await sleep(clock, Math.max(0, Math.min(ROUND_MS, liftAt - begunAt)))
    // If this thread was blocked, what the closes wait for may have come already.
    await nextTurn(clock)
    const ended = before.filter((key) => !running.has(key)).length / before.length
    // A block may have given them more time or held them up, so a late round must be clear either way.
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
