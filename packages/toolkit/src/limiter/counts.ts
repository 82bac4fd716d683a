import { type EntryBudget, Expiring } from '../common/expiring.ts'
import type { Clock } from '../runtime/runtime.ts'
import { LogicalClock } from './logical-clock.ts'
import type { KeyState, Tally } from './seen/tally.ts'

/** The result of `take`. */
export interface Taken {
  readonly allowed: boolean
  /** How much of the key's limit is left in the current window. */
  readonly remaining: number
  /** How long to wait before trying again, or 0 if the call was allowed. */
  readonly retryAfterMs: number
  /** The time until the key's current window ends. */
  readonly resetAfterMs: number
}

/**
 * The operations on a key's count. `set` and `delete` are called resets.
 * - `add` adds the cost if the limit allows it. A negative cost lowers the count, but not below 0.
 *   A cost of 0 only reads.
 * - `set` starts a new window with the cost as its count.
 * - `adjust` adds the cost, and lets the count go below 0.
 * - `extend` keeps the count, and makes its window last `windowMs` from now.
 * - `delete` ends the window.
 */
export type Operation = 'add' | 'set' | 'adjust' | 'extend' | 'delete'

/** One operation on a key's count, as it is sent to the process that owns the key. */
export interface Take {
  /** The limiter's name and the application's key, separated by a line break. */
  readonly key: string
  readonly operation: Operation
  readonly cost: number
  /**
   * The count above which the operation is refused. Adapters pass Infinity, because the rate limit
   * library that they plug into compares the count with its own limit.
   */
  readonly limit: number
  /**
   * The limit of the rate limit library that an adapter plugs into, if known. hearsay refuses
   * nothing because of this limit, and only uses it to recognize that the key has used up its
   * limit.
   */
  readonly hostLimit?: number | undefined
  readonly windowMs: number
  /**
   * When the operation was sent to the key's owner, on the caller's logical clock. If this is
   * missing, the time of arrival is used.
   */
  at?: number | undefined
}

export interface Counted {
  readonly allowed: boolean
  /** Whether the key had an open window before this operation. */
  readonly existed: boolean
  readonly count: number
  readonly resetAfterMs: number
  /** @internal The logical time of the key's last `set` or `delete`, or 0. */
  readonly setAt?: number | undefined
  /**
   * @internal True if the owner did not apply the operation, because it was made before the key's
   * last `set` or `delete`. The result then only reports the current count. Undefined if the
   * operation had no logical time.
   */
  readonly isDropped?: boolean | undefined
}

/** A key's window as it is sent to another process, with times relative to now. */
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
  /** The logical time of the key's last reset (a `set` or a `delete`), or 0. */
  setAt: number
  /**
   * A logical time. A reset before this time does not affect the count, even if `setAt` shows that
   * this process never heard of that reset. See `Tally.stamp`.
   */
  readonly stamp: number
  /**
   * Decides which of two copies of a window is newer: the higher version wins. Every change raises
   * the version by at least as much as it changes the count, so the version is never below any
   * earlier count. `restore` relies on this when another process reports a count without a version:
   * a count above the version must be newer.
   */
  version: number
  /**
   * The count at which the key has used up its limit, or Infinity if unknown. It is not sent when
   * the window is handed over to another process.
   */
  limit: number
}

/**
 * Records a `set` or a `delete`, so that an older state of the window, arriving from another
 * process, cannot undo it.
 */
interface Tombstone {
  readonly setAt: number
  readonly endsAt: number
}

export const MAX_KEYS = 1_000_000
/** The memory that a window uses, assuming a long key. */
export const KEY_BYTES = 400
/**
 * How long a `set` or `delete` of a key is remembered, unless the size limit evicts its record
 * first. A process that was disconnected for longer can bring back a count that was deleted in the
 * meantime.
 */
const TOMBSTONE_MS = 3_600_000
/**
 * A delayed operation may arrive after a later `set` or `delete` of its key. It is then dropped if
 * it is older than this, because its caller may have stopped waiting and counted it locally. The
 * value is half of a caller's shortest timeout (`ANSWER_MS`).
 */
const EXPIRED_MS = 25
const UNKNOWN = Number.POSITIVE_INFINITY
const MAX_TOMBSTONES = 100_000

/**
 * The fixed-window counters of the keys that this process owns. A key's window starts with its
 * first counted operation, and lasts for that operation's `windowMs` unless an `extend`, `set` or
 * `delete` moves its end. Refused operations are not counted.
 */
export class Counts {
  readonly entries: Expiring<Window>
  /**
   * The records of recent `set` and `delete` operations. They have a separate size limit, because
   * an application may delete a key at every login.
   */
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
   * Applies one operation. Operations from different processes can arrive out of order, for example
   * after this process has stalled. So each one's logical time is compared with that of the key's
   * last `set` or `delete`. An earlier `set` or `delete` is always dropped. Any other earlier
   * operation is dropped only if it is more than `EXPIRED_MS` old.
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
    const max = limitOf(take)
    const allowed = before + cost <= limit
    const count = allowed ? countAfter(before, take) : before
    const keepsTime = known !== undefined && operation !== 'extend'
    const endsAt = keepsTime ? known.endsAt : now + windowMs
    const isLower = count < before || endsAt < (known?.endsAt ?? endsAt)
    const isNews = isReset || isLower || (before < max && count >= max)
    const isUrgentNews = isReset && isUrgent(existing, setAt, take)
    if (isReset) {
      setAt = at ?? this.logicalClock.next(now)
      this.reset(now, key, setAt, TOMBSTONE_MS)
    }
    if (operation !== 'delete' && (operation !== 'add' || count !== before)) {
      const stamp = known?.stamp ?? at ?? this.logicalClock.next(now)
      const window = known ?? { count, endsAt, setAt, stamp, version: 0, limit: max }
      window.count = count
      if (max !== UNKNOWN) window.limit = max
      window.endsAt = endsAt
      window.version += Math.max(1, Math.abs(count - before))
      if (known === undefined) this.entries.set(now, key, window)
    }
    if (isNews) onNews?.(key, isUrgentNews)
    const resetAfterMs = Math.ceil(keepsTime ? endsAt - now : windowMs)
    const isDropped = at === undefined ? undefined : false
    return { allowed, existed, count, resetAfterMs, setAt, isDropped }
  }

  keyStateOf(key: string): KeyState | undefined {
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
    // A delayed, outdated `set` or `delete` must not unblock a key that has used up its limit.
    // `take` recognizes such an operation by comparing its time with the window's `setAt`. So for a
    // used-up key, keep the `setAt` that the other process has reported with its count.
    const setAt = isUsedUp && at ? at : ownSetAt
    // The reporting process may have missed a ban, which its count must not shorten.
    const refusedUntil = own !== undefined && own.count >= limit ? own.endsAt : now
    const endsAt = Math.max(now + windowMs, refusedUntil)
    this.entries.set(now, key, { count, endsAt, setAt, stamp, version: count, limit })
  }

  usedUpTally(key: string): Tally | undefined {
    const state = this.keyStateOf(key)
    const { stamp = 0, limit = 0 } = this.entries.get(this.clock.now(), key) ?? {}
    if (state?.isUsedUp !== true || state.setAt !== 0 || stamp === 0) return undefined
    // A count above the limit could replace a ban at the owner, and so shorten it.
    return { ...state, key, stamp, count: limit }
  }

  /**
   * Returns the key's state for sending to another process. A deleted key is sent as a window that
   * has ended, with a `keepMs` that says how much longer to remember the deletion.
   */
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
   * Merges a window that another process has sent, by keeping whichever is newer, that window or
   * the local one. The counts are never added up: the same window may arrive twice, and too high a
   * count would block an innocent client.
   */
  merge(copy: Copy): void {
    const now = this.clock.now()
    const { key, count, resetAfterMs, keepMs, setAt, version } = copy
    const ownSetAt = this.setAtOf(key)
    // The received window is from before the key's last `set` or `delete`, so ignore it. Its sender
    // still remembers that outdated count, so notify the other processes of the current count.
    if (setAt < ownSetAt) {
      this.onNews?.(key)
      return
    }
    if (setAt > ownSetAt) {
      const window = this.entries.get(now, key)
      this.reset(now, key, setAt, Math.min(keepMs, TOMBSTONE_MS))
      // Our window counts requests from after that reset, so keep it if it has the higher count. A ban
      // always replaces it.
      if (window && window.stamp >= setAt && count < Math.min(window.count, window.limit))
        this.entries.set(now, key, { ...window, setAt })
    }
    const own = this.entries.get(now, key)
    if (resetAfterMs > 0 && version > (own?.version ?? 0)) {
      const limit = own?.limit ?? UNKNOWN
      const endsAt = now + resetAfterMs
      this.entries.set(now, key, { count, endsAt, setAt, stamp: setAt, version, limit })
    } else if (count > (own?.count ?? count)) this.onNews?.(key)
  }

  /**
   * Forgets a window after the key's new owner has acknowledged receiving it. Returns false, and
   * keeps the window, if it has changed since it was sent.
   */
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
 * Whether to tell the other processes about a `set` or `delete` immediately. If this process
 * stalled before telling them, they would count locally from the key's previous state. So this
 * returns true in two cases where they would then decide wrongly. Either the operation unblocks a
 * key that had used up its limit, or it blocks a key that was set or deleted earlier.
 */
function isUrgent(window: Window | undefined, setAt: number, take: Take): boolean {
  const limit = Math.min(window?.limit ?? UNKNOWN, limitOf(take))
  if (window !== undefined && window.count >= limit) return take.cost < limit
  return take.cost >= limit && setAt > 0
}

/** Returns a key's count after an allowed operation. */
export function countAfter(before: number, { operation, cost }: Take): number {
  const lowest = operation === 'add' ? Math.min(0, before) : Number.MIN_SAFE_INTEGER
  return Math.max(lowest, Math.min(before + cost, Number.MAX_SAFE_INTEGER))
}

/** Returns the count at which the key has used up its limit. */
export function limitOf({ limit, hostLimit }: Take): number {
  return Math.min(limit, hostLimit ?? limit)
}

/**
 * Returns the limiter's name from a full key, which is that name, a line break and the
 * application's key.
 */
export function limiterOf(key: string): string {
  return key.slice(0, key.indexOf('\n'))
}

/**
 * Whether a key's window lasts longer than a new one would, because it was opened under another
 * `windowMs`. The owner rounds the time up, which can add 1 ms.
 */
export function outlasts({ resetAfterMs }: { resetAfterMs: number }, windowMs: number): boolean {
  return resetAfterMs > Math.ceil(windowMs) + 1
}

export function overwrites({ operation }: Take): boolean {
  return operation === 'set' || operation === 'delete'
}

export function takenOf(allowed: boolean, remaining: number, resetAfterMs: number): Taken {
  return { allowed, remaining, retryAfterMs: allowed ? 0 : resetAfterMs, resetAfterMs }
}
