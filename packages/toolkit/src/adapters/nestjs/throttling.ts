import type { Take } from '../../limiter/counts.ts'
import { OwnedState } from '../../limiter/owned/owned-state.ts'
import { Reserves } from '../../limiter/reserves.ts'
import type { KeyState } from '../../limiter/seen/tally.ts'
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
import { ThrottlerAccess } from './throttler-access.ts'
import { copies, results, takes } from './throttler-wire.ts'

/**
 * Processes that use the throttler announce this handler name to their peers, so it must not
 * change.
 */
const HANDLER = 'hearsay:throttler:hit'

const byCluster = new WeakMap<Internals, Throttling>()

/**
 * Returns the cluster's single `Throttling`, so that all its throttler storages share one table of
 * counts.
 */
export function throttlingOf(internals: Internals): Throttling {
  return byCluster.getOrInsertComputed(internals, () =>
    internals.node.add(new Throttling(internals)),
  )
}

/**
 * Counts the hits of Nest's throttler. Each key is owned by one of the processes that use the
 * throttler.
 */
export class Throttling extends OwnedState<Hit, Recorded, Copy> {
  readonly access: ThrottlerAccess
  protected readonly caches
  /**
   * Used when the process that owns a key does not reply. It counts the key's hits locally, against
   * the limit divided by the number of processes. Like the main table, it uses a sliding window.
   */
  private readonly fallback: HitLog
  private readonly reserves: Reserves

  constructor({ node, limits, ownerTimings }: Internals) {
    const share = node.memory.shares.limiters
    const table = new HitLog(node.clock, share)
    const scope = { name: 'throttling', handler: HANDLER } as const
    const kind = { ...scope, answerMs: 500, takes, results, copies, asWindowTake, stateAfter }
    super(node, { ...kind, isNumbered: false, table }, ownerTimings)
    this.fallback = new HitLog(node.clock, share)
    this.reserves = new Reserves(node.clock, share)
    this.caches = [this.fallback.entries, this.reserves]
    this.access = new ThrottlerAccess(limits, [table, this.fallback], (key) => {
      this.reserves.lift(key)
      this.seen.delete(key)
    })
    table.onKey = (key) => this.access.addOf(key)
    // Start explicitly, because the node started its features before this one was added.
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
    // To size the reservation, estimate how many reservations can count against the limit at once.
    // Reserved hits, even unused ones, keep counting for one ttl after their reservation expires. A
    // process can therefore have about `ttlMs / windowMs` expired reservations that still count.
    const holders = this.peers.owners.length * (ttlMs / wanted.windowMs + 2)
    const refill = reserves ? this.reserves.refill(wanted, holders, MAX_RESERVE) : undefined
    const recorded = await new Promise<Recorded>((resolve) => {
      this.route({ ...hit, reserve: refill?.amount ?? 0 }, (answer) => {
        if (answer === undefined) refill?.unanswered()
        else {
          const { reserved = 0, totalHits: count, timeToExpire } = answer
          const resetAfterMs = 1_000 * timeToExpire
          refill?.answered({ allowed: reserved > 0, count, resetAfterMs }, wanted.windowMs)
        }
        resolve(answer ?? this.countAlone(hit))
      })
    })
    const { reserved = 0, lastsMs: _, totalHits, ...record } = recorded
    return { totalHits: totalHits - reserved, ...record }
  }

  protected countAlone(hit: Hit): Recorded {
    const { processes } = this.peers
    const { allowed, count, resetAfterMs } = this.seen.countAlone(asWindowTake(hit), processes)
    if (!allowed) {
      const left = seconds(resetAfterMs)
      const totalHits = Math.max(count, hit.limit) + 1
      return { totalHits, timeToExpire: left, isBlocked: true, timeToBlockExpire: left }
    }
    const share = Math.floor(hit.limit / processes)
    const limit = Math.min(hit.limit, Math.max(1, share))
    const recorded = this.fallback.take({ ...hit, limit, reserve: 0 })
    return { ...recorded, totalHits: Math.max(recorded.totalHits, count) }
  }
}

function asWindowTake({ key, limit, ttlMs }: Hit): Take {
  // The limiter requires a limit and a window greater than 0.
  const [max, windowMs] = [Math.max(Number.MIN_VALUE, limit), Math.max(1, ttlMs)]
  return { key, operation: 'add', cost: 1, limit: max, windowMs }
}

function stateAfter(
  { blockMs, limit }: Hit,
  { totalHits, isBlocked, lastsMs = 0 }: Recorded,
): KeyState {
  // If the throttler has no block duration, a refused hit is included in `totalHits`, but is not
  // stored in the log.
  const isFull = isBlocked && blockMs <= 0
  const count = isFull ? totalHits - 1 : totalHits
  return {
    count,
    resetAfterMs: lastsMs,
    isBlocked: isBlocked && !isFull,
    isUsedUp: isBlocked || count >= limit,
  }
}
