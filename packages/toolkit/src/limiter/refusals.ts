import { Expiring } from '../common/expiring.ts'
import type { Clock } from '../runtime/runtime.ts'
import { type Counted, type Take, type Taken, takenOf } from './counts.ts'

const RECHECK_MS = 1_000
/** After a split, a reset may take this long to reach the owner of its key. */
const SETTLE_MS = 10_000

interface Refusal {
  readonly limit: number
  readonly remaining: number
  readonly endsAt: number
  /** The number of the reset that it follows, or 0. */
  readonly setAt: number
  askedAt: number
  answeredAt: number
}

/**
 * The keys that their owner has refused, until the window ends. Only a reset gives something back
 * before, so the same answer holds for whatever costs as much: who goes on trying costs no other
 * process anything. Beyond the bound some are forgotten, and their owners are asked again.
 */
export class Refusals {
  /** Counts resets. A refusal that was on its way during one may be outdated. */
  lifts = 0
  readonly byKey: Expiring<Refusal>
  private readonly clock: Pick<Clock, 'now'>
  private doubtsUntil = Number.NEGATIVE_INFINITY

  constructor(clock: Pick<Clock, 'now'>, bound = 10_000) {
    this.clock = clock
    this.byKey = new Expiring(bound)
  }

  /** Undefined: the owner has to say. */
  find({ key, cost, limit }: Take): Taken | undefined {
    if (this.byKey.size === 0) return undefined
    const now = this.clock.now()
    const refusal = this.byKey.get(now, key)
    if (refusal?.limit !== limit || refusal.remaining >= cost) return undefined
    return takenOf(false, refusal.remaining, Math.ceil(refusal.endsAt - now))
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

  /** This process may have missed resets until that time. */
  doubt(at: number): void {
    this.doubtsUntil = Math.max(this.doubtsUntil, at + SETTLE_MS)
  }

  /** Whether the caller should ask the owner for a reset that was missed. */
  beginCheck(key: string): boolean {
    const now = this.clock.now()
    const refusal = this.byKey.get(now, key)
    if (refusal === undefined || refusal.answeredAt >= this.doubtsUntil) return false
    if (now < refusal.askedAt + RECHECK_MS) return false
    refusal.askedAt = now
    return true
  }

  /** Only a later reset lifts a refusal. A lower count does not, since the owner may have lost it. */
  checked(key: string, { setAt = 0 }: Counted): void {
    const now = this.clock.now()
    const refusal = this.byKey.get(now, key)
    if (refusal === undefined) return
    refusal.answeredAt = now
    if (setAt > refusal.setAt) this.lift(key)
  }
}
