import { OwnedState } from '../../limiter/owned/owned-state.ts'
import { Reserves } from '../../limiter/reserves.ts'
import { HANDLES } from '../../node/members/view.ts'
import type { Internals } from '../support/create-internals.ts'
import {
  type Copy,
  type Hit,
  HitLog,
  MAX_RESERVE,
  type Recorded,
  reserveMs,
  seconds,
  type ThrottlerRecord,
} from './hit-log.ts'
import { legacyHits } from './legacy/hits.ts'
import { ThrottlerAccess } from './throttler-access.ts'
import { copies, results, takes } from './throttler-wire.ts'

/** The processes that have the throttler announce this. It is part of the wire. */
const HANDLER = 'hearsay:throttler:hit'

const byCluster = new WeakMap<Internals, Throttling>()

/** All storages of one cluster count in the same table. */
export function throttlingOf(internals: Internals): Throttling {
  const throttling = byCluster.get(internals) ?? internals.node.add(new Throttling(internals))
  byCluster.set(internals, throttling)
  return throttling
}

/** The hits of Nest's throttler. Only the processes that use it own its keys. */
export class Throttling extends OwnedState<Hit, Recorded, Copy> {
  readonly access: ThrottlerAccess
  protected readonly legacy
  protected readonly caches
  /** Hits that were counted here because their owner did not answer. */
  private readonly fallback: HitLog
  private readonly reserves: Reserves

  constructor({ node, limits, ownerTimings }: Internals) {
    const share = node.memory.shares.limiters
    const table = new HitLog(node.clock, share)
    const scope = { name: 'throttling', handler: HANDLER } as const
    super(node, { ...scope, answerMs: 500, table, takes, results, copies }, ownerTimings)
    this.legacy = legacyHits(this, table)
    this.fallback = new HitLog(node.clock, share)
    this.reserves = new Reserves(node.clock, share)
    this.caches = [this.fallback.entries, this.reserves]
    this.access = new ThrottlerAccess(limits, [table, this.fallback], this.reserves)
    table.onKey = (key) => this.access.addOf(key)
    // The node has started its features already.
    this.start()
    node.state.set(HANDLES + HANDLER, true)
  }

  async hit(hit: Hit, isExact: boolean): Promise<ThrottlerRecord> {
    const { key, limit, ttlMs } = hit
    this.node.checkOpen('no request can be counted')
    const wanted = { key, cost: 1, limit, windowMs: reserveMs(hit) }
    const spent = isExact ? undefined : this.reserves.spend(wanted)
    if (spent !== undefined) {
      const timeToExpire = seconds(spent.resetAfterMs)
      return { totalHits: spent.count, timeToExpire, isBlocked: false, timeToBlockExpire: 0 }
    }
    const reserves = !isExact && ttlMs > 0 && this.peers.otherOwner(key) !== undefined
    // Unspent hits count for the whole ttl, in which a process can let several reserves expire.
    const holders = this.peers.owners.length * (ttlMs / wanted.windowMs + 2)
    const refill = reserves ? this.reserves.refill(wanted, holders, MAX_RESERVE) : undefined
    const recorded = await new Promise<Recorded | undefined>((resolve) => {
      this.route({ ...hit, reserve: refill?.amount ?? 0 }, resolve)
    })
    const { reserved = 0, totalHits: count, ...record } = recorded ?? this.countAlone(hit)
    const resetAfterMs = 1_000 * record.timeToExpire
    if (recorded === undefined) refill?.unanswered()
    else refill?.answered({ allowed: reserved > 0, count, resetAfterMs }, wanted.windowMs)
    return { totalHits: count - reserved, ...record }
  }

  protected countAlone(hit: Hit): Recorded {
    const share = Math.floor(hit.limit / Math.max(1, this.peers.owners.length))
    const limit = Math.min(hit.limit, Math.max(1, share))
    return this.fallback.take({ ...hit, limit, reserve: 0 })
  }
}
