import type { Limit } from '../node/load/slices.ts'
import type { Claims } from './claims/claims.ts'
import type { Leases } from './holder/leases.ts'
import type { Locks } from './locks/locks.ts'
import type { Driver } from './peers/driver.ts'

/**
 * How long application callbacks may keep one turn of the event loop busy while this process waits
 * for a claim or a lease, or votes on claims. After a longer turn, a grant could be read too late
 * to be used.
 */
const DECIDING_TURN_MS = 2_500
/**
 * How long application callbacks may keep one turn of the event loop busy while other processes
 * renew their leases with this process. A lease holder may block its own event loop repeatedly, and
 * read its sockets only between blocks. Our reply to its renewal must arrive before its next read.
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
