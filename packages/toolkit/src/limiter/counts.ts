import { type EntryBudget, Expiring } from '../common/expiring.ts'
import type { Clock } from '../runtime/runtime.ts'
import { LogicalClock } from './logical-clock.ts'
import type { Standing, Tally } from './seen/tally.ts'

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
  /** Its number by the caller's logical clock. Without one, it counts as made when it arrives. */
  at?: number | undefined
}

export interface Counted {
  readonly allowed: boolean
  /** Whether the key had an open window before this take. */
  readonly existed: boolean
  readonly count: number
  readonly resetAfterMs: number
  /** @internal The number of the key's last reset, or 0. Releases up to 0.6 do not say. */
  readonly setAt?: number | undefined
  /** @internal Whether it came before that reset, and has only read. Undefined without a number. */
  readonly isDropped?: boolean | undefined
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
  /** The number of the last reset, which is a `set` or a `delete`, or 0. */
  setAt: number
  /**
   * Grows with each change, and at least by as much as the count moves. So a window wins over an
   * earlier copy of itself, and over any count that another process has seen of it.
   */
  version: number
  /** The count at which the key is used up, or Infinity. A copy does not carry it. */
  limit: number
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
/** The caller of an older take may have decided it alone. That is half its shortest wait. */
const EXPIRED_MS = 25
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
  readonly logicalClock: LogicalClock
  private readonly clock: Pick<Clock, 'now'>

  constructor(clock: Pick<Clock, 'now' | 'wallNow'>, share: EntryBudget['share']) {
    const budget = { share, entryBytes: KEY_BYTES }
    this.clock = clock
    this.logicalClock = new LogicalClock(clock)
    this.entries = new Expiring(MAX_KEYS, { ...budget, part: 7 / 8, nameOf: limiterOf })
    this.tombstones = new Expiring(MAX_TOMBSTONES, { ...budget, part: 1 / 32, isCache: true })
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

  /**
   * After a stall, the calls of different processes arrive in any order. So a reset only applies if it
   * is the latest, and a take that has expired does not count after a reset that was made later.
   */
  take(take: Take, onNews = this.onNews): Counted {
    const { key, operation, cost, limit, windowMs, at } = take
    const now = this.clock.now()
    const existing = this.entries.get(now, key)
    const existed = existing !== undefined
    const isReset = overwrites(take)
    let setAt = existing?.setAt ?? this.tombstones.get(now, key)?.setAt ?? 0
    if (at !== undefined) this.logicalClock.hear(now, at)
    if (
      at !== undefined &&
      (isReset ? at <= setAt : at < setAt && at + EXPIRED_MS < this.logicalClock.next(now))
    ) {
      const { count = 0, endsAt = now + windowMs } = existing ?? {}
      const resetAfterMs = Math.ceil(endsAt - now)
      return { allowed: at === setAt, existed, count, resetAfterMs, setAt, isDropped: at < setAt }
    }
    const known = isReset ? undefined : existing
    const before = known?.count ?? 0
    const most = limitOf(take)
    const allowed = before + cost <= limit
    const count = allowed ? countAfter(before, take) : before
    const keepsTime = known !== undefined && operation !== 'extend'
    const endsAt = keepsTime ? known.endsAt : now + windowMs
    const isNews = isReset || count < before || (before < most && count >= most)
    const isUrgentNews = isReset && isUrgent(existing, setAt, take)
    if (isReset) {
      setAt = at ?? this.logicalClock.next(now)
      this.reset(now, key, setAt, TOMBSTONE_MS)
    }
    if (operation !== 'delete' && (operation !== 'add' || count !== before)) {
      const window = known ?? { count, endsAt, setAt, version: 0, limit: most }
      window.count = count
      if (most !== UNKNOWN) window.limit = most
      window.endsAt = endsAt
      window.version += Math.max(1, Math.abs(count - before))
      if (known === undefined) this.entries.set(now, key, window)
    }
    if (isNews) onNews?.(key, isUrgentNews)
    const resetAfterMs = Math.ceil(keepsTime ? endsAt - now : windowMs)
    const isDropped = at === undefined ? undefined : false
    return { allowed, existed, count, resetAfterMs, setAt, isDropped }
  }

  standingOf(key: string): Standing | undefined {
    const now = this.clock.now()
    const window = this.entries.get(now, key)
    if (window === undefined) return undefined
    const { count, endsAt, limit, setAt } = window
    return { count, resetAfterMs: endsAt - now, isBlocked: false, isUsedUp: count >= limit, setAt }
  }

  restore(tally: Tally): void {
    const { key, count, resetAfterMs: windowMs, isUsedUp, stamp, setAt: at } = tally
    const now = this.clock.now()
    const ownSetAt = this.setAtOf(key)
    const own = this.entries.get(now, key)
    const hostLimit = isUsedUp ? count : UNKNOWN
    if (tally.isReset) {
      const operation = windowMs > 0 ? 'set' : 'delete'
      this.take({ key, operation, cost: count, limit: UNKNOWN, hostLimit, windowMs, at })
      return
    }
    const limit = Math.min(own?.limit ?? UNKNOWN, hostLimit)
    if (own !== undefined) own.limit = limit
    if (stamp < ownSetAt || count <= (own?.version ?? 0)) return
    // A key that is used up keeps its number, so that an earlier reset cannot arrive late and free it.
    const setAt = isUsedUp && at ? at : ownSetAt
    this.entries.set(now, key, { count, endsAt: now + windowMs, setAt, version: count, limit })
  }

  /** A tombstone travels as a window that has ended, and is kept for longer. */
  copy(key: string): Copy | undefined {
    const now = this.clock.now()
    const window = this.entries.get(now, key)
    const tombstone = this.tombstones.get(now, key)
    if (window === undefined && tombstone === undefined) return undefined
    const { count = 0, endsAt = now, version = 0 } = window ?? {}
    const keepMs = Math.max(endsAt, tombstone?.endsAt ?? now) - now
    return { key, count, resetAfterMs: endsAt - now, keepMs, setAt: this.setAtOf(key), version }
  }

  /**
   * Keeps the newer of a copy and the window here. It never adds them up: a copy may arrive twice,
   * and a count that is too high would block a client that did nothing wrong.
   */
  merge(copy: Copy): void {
    const now = this.clock.now()
    const { key, count, resetAfterMs, keepMs, setAt } = copy
    const ownSetAt = this.setAtOf(key)
    // The sender of an outdated copy remembers its count, and has to be corrected.
    if (setAt < ownSetAt) {
      this.onNews?.(key)
      return
    }
    if (setAt > ownSetAt) this.reset(now, key, setAt, Math.min(keepMs, TOMBSTONE_MS))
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

  discard(key: string, stamp: number): void {
    if (this.setAtOf(key) < stamp) this.entries.delete(key)
  }

  setAtOf(key: string): number {
    const now = this.clock.now()
    return (this.entries.get(now, key) ?? this.tombstones.get(now, key))?.setAt ?? 0
  }

  private reset(now: number, key: string, setAt: number, keepMs: number): void {
    this.logicalClock.hear(now, setAt)
    this.entries.delete(key)
    this.tombstones.set(now, key, { setAt, endsAt: now + keepMs })
  }
}

/**
 * Whether a reset frees a key that was used up, or blocks one that was reset. If this process stalled
 * before it had reported that, the others would go by its last, contrary notice.
 */
function isUrgent(window: Window | undefined, setAt: number, take: Take): boolean {
  const limit = Math.min(window?.limit ?? UNKNOWN, limitOf(take))
  if (window !== undefined && window.count >= limit) return take.cost < limit
  return take.cost >= limit && setAt > 0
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
