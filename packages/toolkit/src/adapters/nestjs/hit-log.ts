import { Expiring } from '../../common/expiring.ts'
import type { LimitState } from '../../diagnostics/limit-access.ts'
import type { KeyState, Tally } from '../../limiter/seen/tally.ts'
import type { Share } from '../../node/load/memory.ts'
import type { Clock } from '../../runtime/runtime.ts'

/** One request to count, with the limit and durations of its throttler. */
export interface Hit {
  readonly key: string
  readonly ttlMs: number
  readonly limit: number
  readonly blockMs: number
  /**
   * How many extra hits the calling process wants to reserve for later requests. They are granted
   * only if they fit within the limit.
   */
  readonly reserve: number
}

/** Nest's `ThrottlerStorageRecord`. Its times are in seconds. */
export interface ThrottlerRecord {
  totalHits: number
  timeToExpire: number
  isBlocked: boolean
  timeToBlockExpire: number
}

export interface Recorded extends ThrottlerRecord {
  /** How many of `totalHits` were reserved for later requests. */
  reserved?: number
  /** The time until the key is unblocked or, if it is not blocked, until its oldest hit expires. */
  lastsMs?: number
}

/** A key's entry as it is sent to another process, with times relative to now. */
export interface Copy {
  readonly key: string
  readonly version: number
  readonly resetsMs: number
  readonly blockedMs: number
  readonly hitsMs: readonly number[]
}

export interface Entry {
  /** The expiry time of each hit, earliest first. */
  hits: number[]
  /** The time reported in the header `X-RateLimit-Reset`. It has no effect on the count. */
  resetsAt: number
  blockedUntil: number | undefined
  endsAt: number
  /**
   * Grows with each hit. When a key's entry arrives from another process, `merge` keeps the list of
   * hits that has the higher version.
   */
  version: number
  /**
   * The limit that came with the key's latest hit in this process. Before the first hit, `restore`
   * may set it: if a peer reports that the key has reached its limit, the reported count is taken
   * as the limit. The limit is not copied when the key moves to another process.
   */
  limit?: number
}

/** A key with a few hits takes about 500 bytes. */
const KEY_BYTES = 500
const FEW_HITS = 8
/** The memory for each hit beyond `FEW_HITS`, including the spare capacity of a growing array. */
const HIT_BYTES = 12
const HITS_PER_WEIGHT = 20
const MAX_KEYS = 1_000_000
/**
 * The maximum number of hits to restore for a key. Each one takes memory, and a peer could send any
 * count.
 */
const MAX_RESTORED = 50_000
/** The maximum number of hits to reserve at once, since each one takes memory. */
export const MAX_RESERVE = 1_000

/**
 * Returns how long a reservation lasts. During that time, a process may spend its reserved hits
 * without asking the process that owns the key. A hit may be spent at the last moment, so reserved
 * hits count against the limit for this time plus the ttl.
 *
 * A reservation must not last longer than a block (`blockMs`). The end of a block clears the count,
 * so a hit spent after that would go uncounted.
 */
export function reserveMs({ ttlMs, blockMs }: Hit): number {
  return Math.min(ttlMs / 10, blockMs > 0 ? blockMs : ttlMs)
}

/**
 * Counts hits as Nest's own storage does: each hit counts for `ttlMs`, exceeding the limit blocks
 * the key, and the end of a block clears the count. We cannot use `cluster.limiter` for this,
 * because its fixed windows would let twice the limit through.
 */
export class HitLog {
  /** Called when a key that has no entry yet is counted, restored or merged. */
  onKey: ((key: string) => void) | undefined
  onNews: ((key: string) => void) | undefined
  readonly entries: Expiring<Entry>
  private readonly clock: Pick<Clock, 'now'>

  constructor(clock: Pick<Clock, 'now'>, share: Share) {
    this.entries = new Expiring(MAX_KEYS, { share, entryBytes: KEY_BYTES, part: 1 / 4 })
    this.clock = clock
  }

  get size(): number {
    return this.entries.size
  }

  keys(): Iterable<string> {
    return this.entries.keys()
  }

  take(hit: Hit): Recorded {
    const { key, ttlMs, limit, blockMs, reserve } = hit
    const now = this.clock.now()
    const entry = this.current(now, key)
    shorten(entry, now, hit)
    const { hits } = entry
    entry.limit = limit
    entry.version++
    if (entry.resetsAt <= now) entry.resetsAt = now + ttlMs
    // If the throttler has no block duration, requests are refused only until the oldest hit
    // expires.
    const isFull = blockMs <= 0 && hits.length >= limit
    const isCounted = !isFull && entry.blockedUntil === undefined
    if (isCounted) {
      insert(hits, now + ttlMs, 1)
      if (hits.length > limit && blockMs > 0) entry.blockedUntil = now + blockMs
    }
    const fits = reserve > 0 && reserve <= MAX_RESERVE && hits.length + reserve <= limit
    const reserved = fits && entry.blockedUntil === undefined ? reserve : 0
    if (reserved > 0) insert(hits, now + ttlMs + reserveMs(hit), reserved)
    this.keep(now, key, entry)
    if (isCounted && hits.length >= limit) this.onNews?.(key)
    const refusedUntil = isFull ? (hits.at(0) ?? entry.resetsAt) : entry.blockedUntil
    return {
      totalHits: hits.length + (isFull ? 1 : 0),
      timeToExpire: seconds(entry.resetsAt - now),
      isBlocked: refusedUntil !== undefined,
      timeToBlockExpire: seconds((refusedUntil ?? now) - now),
      reserved,
      lastsMs: lastsUntil(entry) - now,
    }
  }

  keyStateOf(key: string): KeyState | undefined {
    const now = this.clock.now()
    if (this.entries.get(now, key) === undefined) return undefined
    const entry = this.current(now, key)
    const isBlocked = entry.blockedUntil !== undefined
    const count = entry.hits.length
    const isUsedUp = isBlocked || count >= (entry.limit ?? Number.POSITIVE_INFINITY)
    return { count, resetAfterMs: lastsUntil(entry) - now, isBlocked, isUsedUp }
  }

  /**
   * Rebuilds a key's entry from a reported count. The report tells us only when the oldest hit
   * expires, so we use that time for every hit that we add. If the key is blocked, we restore only
   * the block.
   */
  restore({ key, count, resetAfterMs, isBlocked, isUsedUp }: Tally): void {
    const now = this.clock.now()
    const entry = this.current(now, key)
    if (isUsedUp && !isBlocked) entry.limit ??= count
    const missing = Math.min(Math.floor(count), MAX_RESTORED) - entry.hits.length
    if (entry.blockedUntil !== undefined || (missing <= 0 && !isBlocked)) return
    if (isBlocked) entry.blockedUntil = now + resetAfterMs
    else insert(entry.hits, now + resetAfterMs, missing)
    // The process that counted this key before may still send us its entry, which has the real
    // expiry times. Keep our version low enough that `merge` prefers that entry.
    if (!isBlocked) entry.version = Math.max(entry.version, entry.hits.length - 1)
    this.keep(now, key, entry)
  }

  /** Resets the key. */
  delete(key: string): void {
    if (this.entries.get(this.clock.now(), key) === undefined) return
    this.entries.delete(key)
    this.onNews?.(key)
  }

  /** Returns the state of a key, or undefined if this process has no entry for it. */
  stateOf(key: string): LimitState | undefined {
    const now = this.clock.now()
    if (this.entries.get(now, key) === undefined) return undefined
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

  copy(key: string): Copy | undefined {
    const now = this.clock.now()
    if (this.entries.get(now, key) === undefined) return undefined
    const { version, hits, resetsAt, blockedUntil = now } = this.current(now, key)
    const hitsMs = hits.map((each) => each - now)
    return { key, version, resetsMs: resetsAt - now, blockedMs: blockedUntil - now, hitsMs }
  }

  /**
   * Merges a key's entry from another process into ours, keeping the newer list of hits and the
   * longer block.
   */
  merge({ key, version, resetsMs, blockedMs, hitsMs }: Copy): void {
    const now = this.clock.now()
    const entry = this.current(now, key)
    if (version > entry.version) entry.hits = hitsMs.map((ms) => now + ms)
    entry.version = Math.max(entry.version, version)
    entry.resetsAt = Math.max(entry.resetsAt, now + resetsMs)
    if (blockedMs > 0) entry.blockedUntil = Math.max(entry.blockedUntil ?? now, now + blockedMs)
    this.keep(now, key, entry)
  }

  release({ key, version }: Copy): boolean {
    if ((this.entries.get(this.clock.now(), key)?.version ?? version) !== version) return false
    this.entries.delete(key)
    return true
  }

  weightOf(key: string): number {
    return 1 + (this.entries.get(this.clock.now(), key)?.hits.length ?? 0) / HITS_PER_WEIGHT
  }

  private current(now: number, key: string): Entry {
    const entry = this.entries.get(now, key)
    if (entry === undefined) {
      this.onKey?.(key)
      return { hits: [], resetsAt: now, blockedUntil: undefined, endsAt: now, version: 0 }
    }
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
    this.entries.set(now, key, entry, HIT_BYTES * Math.max(0, entry.hits.length - FEW_HITS))
  }
}

/**
 * Cuts down what a throttler with a longer ttl has recorded before a deploy. A block is cut only if
 * it lasts one ttl, as it does by default, because the application may compute longer bans.
 */
function shorten(entry: Entry, now: number, { ttlMs, blockMs }: Hit): void {
  const { hits, blockedUntil } = entry
  const latest = now + ttlMs
  entry.resetsAt = Math.min(entry.resetsAt, latest)
  if (blockedUntil !== undefined && blockMs === ttlMs)
    entry.blockedUntil = Math.min(blockedUntil, latest)
  // Reserved hits last a little longer than the ttl.
  if ((hits.at(-1) ?? now) > latest + ttlMs) entry.hits = hits.map((each) => Math.min(each, latest))
}

function lastsUntil({ blockedUntil, hits, resetsAt }: Entry): number {
  return blockedUntil ?? hits.at(0) ?? resetsAt
}

function insert(hits: number[], endsAt: number, count: number): void {
  const added = Array.from({ length: count }, () => endsAt)
  hits.splice(hits.findLastIndex((each) => each <= endsAt) + 1, 0, ...added)
}

/**
 * Rounds up to seconds. It rounds to milliseconds first, so that a floating-point error cannot add
 * a second.
 */
export function seconds(ms: number): number {
  return Math.ceil(Math.round(ms) / 1_000)
}
