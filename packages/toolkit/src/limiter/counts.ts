import { type EntryBudget, Expiring } from '../common/expiring.ts'
import type { Clock } from '../runtime/runtime.ts'
import { ageOf, type Standing, type Tally } from './seen/tally.ts'

/** The result of `take`. */
export interface Taken {
  readonly allowed: boolean
  /** How much is left in this window. */
  readonly remaining: number
  /** How long to wait before trying again. 0 if it was allowed. */
  readonly retryAfterMs: number
  /** How long until the next window of this key. */
  readonly resetAfterMs: number
}

/**
 * - `add` adds the cost if the limit allows it, and stops at 0. A cost of 0 only reads.
 * - `set` starts a new window with the cost as its count.
 * - `adjust` adds the cost, and lets the count go below 0.
 * - `extend` keeps the count, and lets its window last `windowMs` from now.
 * - `delete` ends the window.
 */
export type Operation = 'add' | 'set' | 'adjust' | 'extend' | 'delete'

/** A request to the process that counts. */
export interface Take {
  /** The name of the limiter and the application's key, with a line break in between. */
  readonly key: string
  readonly operation: Operation
  readonly cost: number
  /** Infinity for adapters, whose hosts compare the count with their own limit. */
  readonly limit: number
  /** The limit of an adapter's host, if it is known. It only says when the key is used up. */
  readonly hostLimit?: number | undefined
  readonly windowMs: number
}

export interface Counted {
  readonly allowed: boolean
  /** Whether the key had an open window before this take. */
  readonly existed: boolean
  readonly count: number
  readonly resetAfterMs: number
}

/** The window of a key as it travels between processes, with its times relative to now. */
export interface Copy {
  readonly key: string
  readonly count: number
  readonly resetAfterMs: number
  readonly keepMs: number
  readonly setAt: number
  readonly version: number
}

interface Window {
  count: number
  endsAt: number
  /** The wall-clock time of the last `set` or `delete`, or 0. */
  setAt: number
  /**
   * Grows with each change, and at least by as much as the count moves. So a window wins over an
   * earlier copy of itself, and over any count that another process has seen of it.
   */
  version: number
  /** The count at which the key is used up, or Infinity. A copy does not carry it. */
  limit: number
  /** The version that it had when another process reported a reset, which may be older or newer. */
  versionAtReset?: number
}

/** Records a `set` or a `delete`, so that an older copy of the window cannot undo it. */
interface Tombstone {
  readonly setAt: number
  readonly endsAt: number
}

export const MAX_KEYS = 1_000_000
/** What a window with a long key takes in memory. */
export const KEY_BYTES = 400
/** A process that was away for longer than this can bring back a count that was deleted meanwhile. */
const TOMBSTONE_MS = 3_600_000
const UNKNOWN = Number.POSITIVE_INFINITY
const MAX_TOMBSTONES = 100_000

/**
 * Counts takes. The window of a key starts with its first take and lasts that take's `windowMs`.
 * Refused takes do not count.
 */
export class Counts {
  readonly entries: Expiring<Window>
  /** They have their own bound, since an application may delete a key at every login. */
  readonly tombstones: Expiring<Tombstone>
  onNews: ((key: string, isUrgent?: boolean) => void) | undefined
  private readonly clock: Pick<Clock, 'now' | 'wallNow'>

  constructor(clock: Pick<Clock, 'now' | 'wallNow'>, share?: EntryBudget['share']) {
    const budget = share && { share, entryBytes: KEY_BYTES }
    this.clock = clock
    this.entries = new Expiring(MAX_KEYS, budget && { ...budget, part: 7 / 8, nameOf: limiterOf })
    this.tombstones = new Expiring(
      MAX_TOMBSTONES,
      budget && { ...budget, part: 1 / 32, isCache: true },
    )
  }

  get size(): number {
    return this.entries.size + this.tombstones.size
  }

  *keys(): Iterable<string> {
    yield* this.entries.keys()
    for (const key of this.tombstones.keys()) {
      if (this.entries.get(this.clock.now(), key) === undefined) yield key
    }
  }

  take(take: Take): Counted {
    const { key, operation, cost, limit, windowMs } = take
    const now = this.clock.now()
    const existing = this.entries.get(now, key)
    const known = overwrites(take) ? undefined : existing
    const before = known?.count ?? 0
    const most = limitOf(take)
    const allowed = before + cost <= limit
    const count = allowed ? countAfter(before, take) : before
    const keepsTime = known !== undefined && operation !== 'extend'
    const endsAt = keepsTime ? known.endsAt : now + windowMs
    const isUrgent = overwrites(take) && this.isUrgent(now, existing, take)
    if (overwrites(take)) {
      const setAt = Math.max(this.clock.wallNow(), this.setAtOf(now, key) + 1)
      this.entries.delete(key)
      this.tombstones.set(now, key, { setAt, endsAt: now + TOMBSTONE_MS })
    }
    if (operation !== 'delete' && (operation !== 'add' || count !== before)) {
      const window = known ?? {
        count,
        endsAt,
        setAt: this.tombstones.get(now, key)?.setAt ?? 0,
        version: 0,
        limit: most,
      }
      window.count = count
      if (most !== UNKNOWN) window.limit = most
      window.endsAt = endsAt
      window.version += Math.max(1, Math.abs(count - before))
      if (known === undefined) this.entries.set(now, key, window)
    }
    if (overwrites(take)) this.onNews?.(key, isUrgent)
    else if (count < before || (before < most && count >= most)) this.onNews?.(key)
    const resetAfterMs = Math.ceil(keepsTime ? endsAt - now : windowMs)
    return { allowed, existed: existing !== undefined, count, resetAfterMs }
  }

  standingOf(key: string): Standing | undefined {
    const now = this.clock.now()
    const window = this.entries.get(now, key)
    if (window === undefined) return undefined
    const { count, endsAt, limit } = window
    return { count, resetAfterMs: endsAt - now, isBlocked: false, isUsedUp: count >= limit }
  }

  restore(tally: Tally): void {
    const { key, count, resetAfterMs, isUsedUp } = tally
    const [now, wallNow] = [this.clock.now(), this.clock.wallNow()]
    const setAt = this.setAtOf(now, key)
    const own = this.entries.get(now, key)
    const limit = Math.min(own?.limit ?? UNKNOWN, isUsedUp ? count : UNKNOWN)
    if (own !== undefined) own.limit = limit
    const wasResetSince = setAt > Math.max(0, wallNow - ageOf(tally, wallNow))
    if (wasResetSince || count <= (own?.version ?? 0)) return
    this.entries.set(now, key, { count, endsAt: now + resetAfterMs, setAt, version: count, limit })
  }

  /** A tombstone travels as a window that has ended, and is kept for longer. */
  copy(key: string): Copy | undefined {
    const now = this.clock.now()
    const window = this.entries.get(now, key)
    const tombstone = this.tombstones.get(now, key)
    if (window === undefined && tombstone === undefined) return undefined
    const { count = 0, endsAt = now, version = 0 } = window ?? {}
    const keepMs = Math.max(endsAt, tombstone?.endsAt ?? now) - now
    return {
      key,
      count,
      resetAfterMs: endsAt - now,
      keepMs,
      setAt: this.setAtOf(now, key),
      version,
    }
  }

  /**
   * Keeps the newer of a copy and the window here. It never adds them up: a copy may arrive twice,
   * and a count that is too high would block a client that did nothing wrong.
   */
  merge(copy: Copy): void {
    const now = this.clock.now()
    const { key, count, resetAfterMs, keepMs, setAt } = copy
    const ownSetAt = this.setAtOf(now, key)
    // The sender of an outdated copy remembers its count, and has to be corrected.
    if (setAt < ownSetAt) {
      this.onNews?.(key)
      return
    }
    if (setAt > ownSetAt) {
      this.entries.delete(key)
      this.tombstones.set(now, key, { setAt, endsAt: now + Math.min(keepMs, TOMBSTONE_MS) })
    }
    // Earlier releases add 1 to the version, whatever the cost.
    const version = Math.max(copy.version, count)
    const own = this.entries.get(now, key)
    if (resetAfterMs > 0 && version > (own?.version ?? 0)) {
      const limit = own?.limit ?? UNKNOWN
      this.entries.set(now, key, { count, endsAt: now + resetAfterMs, setAt, version, limit })
    } else if (count > (own?.count ?? count)) this.onNews?.(key)
  }

  /** Forgets a window that its owner has now. Returns false if it has changed since it was copied. */
  release({ key, setAt, version }: Copy): boolean {
    const own = this.copy(key)
    if (own !== undefined && (own.setAt !== setAt || own.version !== version)) return false
    this.entries.delete(key)
    this.tombstones.delete(key)
    return true
  }

  /** A window that began with a `set` or `delete` may be newer than that reset, so `merge` decides. */
  discard(key: string, keepsBlock: boolean): void {
    const window = this.entries.get(this.clock.now(), key)
    if (window === undefined) return
    if (window.setAt === 0) this.entries.delete(key)
    else if (!keepsBlock) window.versionAtReset = window.version
  }

  mayBeReset(key: string): boolean {
    const window = this.entries.get(this.clock.now(), key)
    return window !== undefined && window.versionAtReset === window.version
  }

  /**
   * Whether a `set` or `delete` frees a key that was used up, or blocks one that was reset. If this
   * process stalled before it had reported that, the others would go by its last, contrary notice.
   */
  private isUrgent(now: number, window: Window | undefined, take: Take): boolean {
    const limit = Math.min(window?.limit ?? UNKNOWN, limitOf(take))
    if (window !== undefined && window.count >= limit) return take.cost < limit
    return take.cost >= limit && this.setAtOf(now, take.key) > 0
  }

  private setAtOf(now: number, key: string): number {
    return (this.entries.get(now, key) ?? this.tombstones.get(now, key))?.setAt ?? 0
  }
}

/** The count after a take that was allowed. */
export function countAfter(before: number, { operation, cost }: Take): number {
  const lowest = operation === 'add' ? Math.min(0, before) : Number.MIN_SAFE_INTEGER
  return Math.max(lowest, Math.min(before + cost, Number.MAX_SAFE_INTEGER))
}

/** The count at which the key is used up. */
export function limitOf({ limit, hostLimit }: Take): number {
  return Math.min(limit, hostLimit ?? limit)
}

/** The name of the limiter that the key of a take belongs to. */
export function limiterOf(key: string): string {
  return key.slice(0, key.indexOf('\n'))
}

export function overwrites({ operation }: Take): boolean {
  return operation === 'set' || operation === 'delete'
}

export function takenOf(allowed: boolean, remaining: number, resetAfterMs: number): Taken {
  return { allowed, remaining, retryAfterMs: allowed ? 0 : resetAfterMs, resetAfterMs }
}
