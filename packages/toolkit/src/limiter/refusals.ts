import { Expiring } from '../common/expiring.ts'
import type { Clock } from '../runtime/runtime.ts'
import { type Counted, outlasts, type Take, type Taken, takenOf } from './counts.ts'

const RECHECK_MS = 1_000
/**
 * After a network split, a `set` or `delete` may take this long to reach the process that owns its
 * key.
 */
const SETTLE_MS = 10_000

interface Refusal {
  readonly limit: number
  readonly remaining: number
  readonly endsAt: number
  /** The logical time of the key's last `set` or `delete` before this refusal, or 0. */
  readonly setAt: number
  askedAt: number
  answeredAt: number
}

/**
 * Caches the refusals that came from the keys' owners, until each key's window ends. Only a reset
 * of the key, such as `Limiter.reset`, frees up a limit earlier. So the same answer holds for any
 * call that costs more than the remaining amount. A refused client that keeps trying therefore puts
 * no load on other processes, except for a recheck once a second while a reset may have been
 * missed. When the cache is full, some refusals are forgotten, and their owners are asked again.
 */
export class Refusals {
  /**
   * The number of `lift` calls so far, each of which means that some key was set or deleted. If
   * this number changes while a request is in flight, the owner's refusal may be outdated and is
   * not cached.
   */
  lifts = 0
  readonly byKey: Expiring<Refusal>
  private readonly clock: Pick<Clock, 'now'>
  private doubtsUntil = Number.NEGATIVE_INFINITY

  constructor(clock: Pick<Clock, 'now'>, bound = 10_000) {
    this.clock = clock
    this.byKey = new Expiring(bound)
  }

  /**
   * Returns the cached refusal that applies to the operation, or undefined if the key's owner has
   * to be asked.
   */
  find({ key, cost, limit, windowMs }: Take): Taken | undefined {
    if (this.byKey.size === 0) return undefined
    const now = this.clock.now()
    const refusal = this.byKey.get(now, key)
    if (refusal?.limit !== limit || refusal.remaining >= cost) return undefined
    const taken = takenOf(false, refusal.remaining, Math.ceil(refusal.endsAt - now))
    return outlasts(taken, windowMs) ? undefined : taken
  }

  add({ key, limit }: Take, { count, resetAfterMs, setAt = 0 }: Counted): void {
    const now = this.clock.now()
    const [remaining, endsAt] = [Math.max(0, limit - count), now + resetAfterMs]
    this.byKey.set(now, key, { limit, remaining, endsAt, setAt, askedAt: now, answeredAt: now })
  }

  lift(key: string): void {
    this.lifts++
    this.byKey.delete(key)
  }

  /**
   * Call this if a message about a key's reset may have been lost before `at`. Cached refusals may
   * then be wrong, so they are rechecked with their owners when used.
   *
   * The owner may learn of the reset up to `SETTLE_MS` after `at`. So a refusal keeps being
   * rechecked until its owner has confirmed it after that time.
   */
  doubt(at: number): void {
    this.doubtsUntil = Math.max(this.doubtsUntil, at + SETTLE_MS)
  }

  /**
   * Returns whether a cached refusal should be rechecked with the key's owner, because this process
   * may have missed a reset of the key. It returns true at most once a second for each key.
   */
  beginCheck(key: string): boolean {
    const now = this.clock.now()
    const refusal = this.byKey.get(now, key)
    if (refusal === undefined || refusal.answeredAt >= this.doubtsUntil) return false
    if (now < refusal.askedAt + RECHECK_MS) return false
    refusal.askedAt = now
    return true
  }

  /**
   * Processes the owner's current count of a refused key. The cached refusal is only removed if the
   * key has been set or deleted since. A lower count is not enough, because the owner may have lost
   * the count.
   */
  checked(key: string, { setAt = 0 }: Counted): void {
    const now = this.clock.now()
    const refusal = this.byKey.get(now, key)
    if (refusal === undefined) return
    refusal.answeredAt = now
    if (setAt > refusal.setAt) this.lift(key)
  }
}
