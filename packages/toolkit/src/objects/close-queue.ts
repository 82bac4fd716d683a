import { nextTurn, sleep } from '../common/timing.ts'
import type { Clock } from '../runtime/runtime.ts'

const FIRST_LIMIT = 64
const ROUND_MS = 250
/** How long a close may wait in a pool's queue. */
const QUEUED_MS = 1_000
/** If a smaller part of them ends in a round, they are slow, hang, or wait for a queued object. */
const STALLED = 1 / 10

/**
 * Paces the `close` functions of one type of object while the process leaves. Thousands at once would
 * time out in the queue of the application's connection pool.
 *
 * Holding a `close` back costs it time. So the limit grows to the number that ends in `QUEUED_MS`, at
 * most doubling in a round, and it is lifted halfway to the deadline.
 */
export class CloseQueue {
  private readonly clock: Clock
  private readonly liftAt: number
  /** All three are by the key of the object. */
  private readonly waiting = new Map<string, () => void>()
  private readonly running = new Set<string>()
  private readonly preferred = new Set<string>()
  private limit = FIRST_LIMIT
  private isInRound = false

  constructor(clock: Clock, deadline: number) {
    this.clock = clock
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
    this.running.delete(key)
    this.advance()
  }

  /** Moves an object to the front, also if it has yet to be queued. */
  prefer(key: string): void {
    if (!this.running.has(key)) this.preferred.add(key)
  }

  private advance(): void {
    const { waiting, running, preferred } = this
    for (const keys of [preferred, waiting.keys()]) {
      for (const key of keys) {
        if (running.size >= this.limit) break
        waiting.get(key)?.()
        if (!waiting.delete(key)) continue
        preferred.delete(key)
        running.add(key)
      }
    }
    if (waiting.size > 0 && !this.isInRound) void this.measureRound()
  }

  private async measureRound(): Promise<void> {
    const { clock, running, liftAt } = this
    this.isInRound = true
    // Closes that have nothing to save end first, since they say nothing about the pace of the others.
    await nextTurn(clock)
    const [before, begunAt] = [[...running], clock.now()]
    await sleep(clock, Math.max(0, Math.min(ROUND_MS, liftAt - begunAt)))
    // If this thread was blocked, what the closes wait for may have come already.
    await nextTurn(clock)
    const ended = before.filter((key) => !running.has(key)).length / before.length
    // A block may have given them more time or held them up, so a late round must be clear either way.
    const rounds = (clock.now() - begunAt) / ROUND_MS
    const growth = (ended / rounds) * (QUEUED_MS / ROUND_MS)
    if (clock.now() >= liftAt) this.limit = Number.POSITIVE_INFINITY
    else if (ended * rounds < STALLED) this.limit *= 2
    else if (growth > 1) this.limit *= Math.min(2, growth)
    this.isInRound = false
    this.advance()
  }
}
