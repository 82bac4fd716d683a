import { Expiring } from '../../common/expiring.ts'
import type { LimitState } from '../../diagnostics/limit-access.ts'
import type { Share } from '../../node/memory.ts'
import type { Clock } from '../../runtime/runtime.ts'

/** One request, with the rule of its throttler. */
export type Hit = readonly [key: string, ttlMs: number, limit: number, blockMs: number]

/** Nest's `ThrottlerStorageRecord`. Its times are in seconds. */
export interface ThrottlerRecord {
  totalHits: number
  timeToExpire: number
  isBlocked: boolean
  timeToBlockExpire: number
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

  add([key, ttlMs, limit, blockMs]: Hit): ThrottlerRecord {
    const now = this.clock.now()
    const entry = this.current(now, key)
    const { hits } = entry
    entry.limit = limit
    if (entry.resetsAt <= now) entry.resetsAt = now + ttlMs
    // Without a block, a request is refused only until the oldest hit stops counting.
    const isFull = blockMs <= 0 && hits.length >= limit
    if (!isFull && entry.blockedUntil === undefined) {
      hits.splice(hits.findLastIndex((each) => each <= now + ttlMs) + 1, 0, now + ttlMs)
      if (hits.length > limit && blockMs > 0) entry.blockedUntil = now + blockMs
    }
    this.keep(now, key, entry)
    const refusedUntil = isFull ? (hits.at(0) ?? entry.resetsAt) : entry.blockedUntil
    return {
      totalHits: hits.length + (isFull ? 1 : 0),
      timeToExpire: seconds(entry.resetsAt - now),
      isBlocked: refusedUntil !== undefined,
      timeToBlockExpire: seconds((refusedUntil ?? now) - now),
    }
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

/** The clock has fractions, whose rounding errors must not add a second. */
function seconds(ms: number): number {
  return Math.ceil(Math.round(ms) / 1_000)
}
