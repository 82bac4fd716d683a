import { Expiring } from '../../common/expiring.ts'
import type { LimitState } from '../../diagnostics/limit-access.ts'
import type { Share } from '../../node/memory.ts'
import type { Clock } from '../../runtime/runtime.ts'

/** One request, with the rule of its throttler, and how many more hits to reserve if they fit. */
export type Hit = readonly [
  key: string,
  ttlMs: number,
  limit: number,
  blockMs: number,
  reserve?: number,
]

/** Nest's `ThrottlerStorageRecord`. Its times are in seconds. */
export interface ThrottlerRecord {
  totalHits: number
  timeToExpire: number
  isBlocked: boolean
  timeToBlockExpire: number
}

export interface Recorded extends ThrottlerRecord {
  /** Whether `totalHits` includes the reserve. */
  isReserved?: boolean
}

/** An entry as it travels between processes, with its times relative to now. */
export type Copy = readonly [key: string, resetsMs: number, blockedMs: number, ...hitsMs: number[]]

interface Entry {
  /** When each hit stops counting, the earliest first. */
  hits: number[]
  /** The time that the header `X-RateLimit-Reset` names. It has no effect on the count. */
  resetsAt: number
  blockedUntil: number | undefined
  endsAt: number
  /** That of the last hit here. It does not move with the entry. */
  limit?: number
}

/** A key with a few hits takes about 500 bytes. */
const KEY_BYTES = 500
const MAX_KEYS = 1_000_000
/** Each reserved hit is an entry of the log. */
export const MAX_RESERVE = 1_000

/**
 * For how long a reserve can be spent. Its hits count for that much longer than the ttl. It must not
 * outlast a block, whose end clears the count.
 */
export function reserveMs([, ttlMs, , blockMs]: Hit): number {
  return Math.min(ttlMs / 10, blockMs > 0 ? blockMs : ttlMs)
}

/**
 * Counts as Nest's own storage does: each hit counts for `ttlMs`, one too many blocks the key, and the
 * end of a block clears the count. The fixed windows of `limiter` would let twice the limit through.
 */
export class HitLog {
  private readonly entries: Expiring<Entry>
  private readonly clock: Pick<Clock, 'now'>

  constructor(clock: Pick<Clock, 'now'>, share: Share) {
    this.entries = new Expiring(MAX_KEYS, { share, entryBytes: KEY_BYTES, part: 1 / 4 })
    this.clock = clock
  }

  keys(): string[] {
    return [...this.entries.keys()]
  }

  has(key: string): boolean {
    return this.entries.get(this.clock.now(), key) !== undefined
  }

  add(hit: Hit): Recorded {
    const [key, ttlMs, limit, blockMs, reserve = 0] = hit
    const now = this.clock.now()
    const entry = this.current(now, key)
    const { hits } = entry
    entry.limit = limit
    if (entry.resetsAt <= now) entry.resetsAt = now + ttlMs
    // Without a block, a request is refused only until the oldest hit stops counting.
    const isFull = blockMs <= 0 && hits.length >= limit
    if (!isFull && entry.blockedUntil === undefined) {
      insert(hits, now + ttlMs, 1)
      if (hits.length > limit && blockMs > 0) entry.blockedUntil = now + blockMs
    }
    const fits = reserve > 0 && reserve <= MAX_RESERVE && hits.length + reserve <= limit
    const isReserved = fits && entry.blockedUntil === undefined
    if (isReserved) insert(hits, now + ttlMs + reserveMs(hit), reserve)
    this.keep(now, key, entry)
    const refusedUntil = isFull ? (hits.at(0) ?? entry.resetsAt) : entry.blockedUntil
    return {
      totalHits: hits.length + (isFull ? 1 : 0),
      timeToExpire: seconds(entry.resetsAt - now),
      isBlocked: refusedUntil !== undefined,
      timeToBlockExpire: seconds((refusedUntil ?? now) - now),
      ...(isReserved && { isReserved }),
    }
  }

  sweep(now: number, count: number): void {
    this.entries.sweep(now, count)
  }

  /** Undefined if the key has no hits here. */
  stateOf(key: string): LimitState | undefined {
    if (!this.has(key)) return undefined
    const now = this.clock.now()
    const { hits, limit, blockedUntil, endsAt } = this.current(now, key)
    const isFull = hits.length >= (limit ?? Number.POSITIVE_INFINITY)
    const refusedUntil = blockedUntil ?? (isFull ? (hits.at(0) ?? endsAt) : undefined)
    return {
      allowed: refusedUntil === undefined,
      used: hits.length,
      limit,
      remaining: limit === undefined ? undefined : Math.max(0, limit - hits.length),
      retryAfterMs: Math.ceil((refusedUntil ?? now) - now),
      resetAfterMs: Math.ceil(endsAt - now),
    }
  }

  /** Removes the key, so that its hits never count at two processes. */
  take(key: string): Copy[] {
    const now = this.clock.now()
    const { hits, resetsAt, blockedUntil = now, endsAt } = this.current(now, key)
    this.entries.delete(key)
    if (endsAt <= now) return []
    return [[key, resetsAt - now, blockedUntil - now, ...hits.map((each) => each - now)]]
  }

  merge([key, resetsMs, blockedMs, ...hitsMs]: Copy): void {
    const now = this.clock.now()
    const entry = this.current(now, key)
    entry.hits = entry.hits.concat(hitsMs.map((ms) => now + ms)).sort((one, other) => one - other)
    entry.resetsAt = Math.max(entry.resetsAt, now + resetsMs)
    if (blockedMs > 0) entry.blockedUntil = Math.max(entry.blockedUntil ?? now, now + blockedMs)
    this.keep(now, key, entry)
  }

  private current(now: number, key: string): Entry {
    const entry = this.entries.get(now, key)
    if (entry === undefined)
      return { hits: [], resetsAt: now, blockedUntil: undefined, endsAt: now }
    if (entry.blockedUntil !== undefined && entry.blockedUntil <= now) {
      entry.blockedUntil = undefined
      entry.hits = []
    }
    const live = entry.hits.findIndex((each) => each > now)
    entry.hits.splice(0, live === -1 ? entry.hits.length : live)
    return entry
  }

  private keep(now: number, key: string, entry: Entry): void {
    entry.endsAt = Math.max(entry.resetsAt, entry.blockedUntil ?? now, entry.hits.at(-1) ?? now)
    this.entries.set(now, key, entry)
  }
}

function insert(hits: number[], endsAt: number, count: number): void {
  const added = Array.from({ length: count }, () => endsAt)
  hits.splice(hits.findLastIndex((each) => each <= endsAt) + 1, 0, ...added)
}

/** The clock has fractions, whose rounding errors must not add a second. */
export function seconds(ms: number): number {
  return Math.ceil(Math.round(ms) / 1_000)
}
