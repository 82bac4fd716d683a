import type { Limit } from '../node/load/slices.ts'
import type { Claims } from './claims/claims.ts'
import type { Leases } from './holder/leases.ts'
import type { Locks } from './locks/locks.ts'
import type { Driver } from './peers/driver.ts'

/**
 * The longest turn of the event loop while this process waits for a claim or a lease, or votes on
 * claims. A grant that is read after a longer turn is too late to be used.
 */
const DECIDING_TURN_MS = 2_500
/**
 * The longest turn of the event loop while other holders renew at this acceptor. A holder that
 * blocks repeatedly must find our reply waiting when it next reads its sockets.
 */
const ACCEPTING_TURN_MS = 1_250

interface Parts {
  readonly driver: Driver
  readonly leases: Leases
  readonly claims: Claims
  readonly locks: Locks
}

/**
 * Shortens the time slices for application callbacks while this process holds a lease, waits for a
 * claim or a lease, or votes on those of other processes.
 */
export class SliceLimit implements Limit {
  private readonly parts: Parts

  constructor(parts: Parts) {
    this.parts = parts
  }

  spareMs(turnMs: number): number {
    return Math.min(this.parts.leases.spareMs, this.longestTurnMs - turnMs)
  }

  renewIfDue(): void {
    this.parts.leases.renewIfDue()
  }

  private get longestTurnMs(): number {
    const { driver, leases, claims, locks } = this.parts
    const { machine } = driver
    if (machine.holders.length > 0) return ACCEPTING_TURN_MS
    const calls = leases.acquiring + claims.stats().waiting + locks.stats().waiting
    const isVoting = machine.log.size > 0 && machine.isNeeded
    return calls > 0 || isVoting ? DECIDING_TURN_MS : Number.POSITIVE_INFINITY
  }
}
