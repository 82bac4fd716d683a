import { Expiring } from '../common/expiring.ts'
import type { Clock } from '../runtime/runtime.ts'
import { type Take, type Taken, takenOf } from './counts.ts'

/** This process may have missed a reset, so it lets one take ask the owner again after this long. */
const RECHECK_MS = 1_000

/**
 * The keys that their owner has refused, until the window ends. Only a reset gives something back
 * before, so the same answer holds for whatever costs as much: who goes on trying costs the owner
 * next to nothing. Beyond the bound some are forgotten, and their owners are asked again.
 */
export class Refusals {
  /** Counts resets. A refusal that was on its way during one may be outdated. */
  lifts = 0
  readonly byKey: Expiring<{ limit: number; remaining: number; endsAt: number; checkAt: number }>
  private readonly clock: Pick<Clock, 'now'>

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
    const { remaining, endsAt, checkAt } = refusal
    if (now < checkAt) return takenOf(false, remaining, Math.ceil(endsAt - now))
    refusal.checkAt = now + RECHECK_MS
    return undefined
  }

  lift(key: string): void {
    this.lifts++
    this.byKey.delete(key)
  }

  /** Goes by the owner's latest answer. */
  record({ key, limit }: Take, { allowed, remaining, resetAfterMs }: Taken): void {
    if (!allowed) {
      const now = this.clock.now()
      this.byKey.set(now, key, {
        limit,
        remaining,
        endsAt: now + resetAfterMs,
        checkAt: now + RECHECK_MS,
      })
    } else if (this.byKey.size > 0) this.byKey.delete(key)
  }
}
