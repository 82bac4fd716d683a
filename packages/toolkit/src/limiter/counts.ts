import { type EntryBudget, Expiring } from '../common/expiring.ts'
import type { Clock } from '../runtime/runtime.ts'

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
  resetsAt: number
  /** When the entry is forgotten. Between `resetsAt` and this it is a tombstone. */
  endsAt: number
  /** The wall-clock time of the last `set` or `delete`, or 0. */
  setAt: number
  /** Grows with each change, so a window always wins over an earlier copy of itself. */
  version: number
}

export const MAX_KEYS = 1_000_000
/** What a window with a long key takes in memory. */
export const KEY_BYTES = 400
/** A process that was away for longer than this can bring back a count that was deleted meanwhile. */
const TOMBSTONE_MS = 3_600_000

/**
 * Counts takes. The window of a key starts with its first take and lasts that take's `windowMs`.
 * Refused takes do not count.
 */
export class Counts {
  readonly entries: Expiring<Window>
  private readonly clock: Pick<Clock, 'now' | 'wallNow'>

  constructor(
    clock: Pick<Clock, 'now' | 'wallNow'>,
    bound: number = MAX_KEYS,
    budget?: EntryBudget,
  ) {
    this.clock = clock
    this.entries = new Expiring(bound, budget)
  }

  take(take: Take): Counted {
    const { key, operation, cost, limit, windowMs } = take
    const now = this.clock.now()
    const known = this.entries.get(now, key)
    const existed = known !== undefined && known.resetsAt > now
    const continues = existed && !overwrites(take)
    const before = continues ? known.count : 0
    const allowed = before + cost <= limit
    const lowest = operation === 'add' ? Math.min(0, before) : Number.MIN_SAFE_INTEGER
    const count = allowed
      ? Math.max(lowest, Math.min(before + cost, Number.MAX_SAFE_INTEGER))
      : before
    const keepsTime = continues && operation !== 'extend'
    const resetsAt = keepsTime ? known.resetsAt : now + windowMs
    if (operation !== 'add' || count !== before) {
      const window = known ?? { count, resetsAt, endsAt: now, setAt: 0, version: 0 }
      window.count = count
      window.resetsAt = operation === 'delete' ? now : resetsAt
      window.version++
      if (overwrites(take)) {
        window.setAt = Math.max(this.clock.wallNow(), window.setAt + 1)
        window.endsAt = now + TOMBSTONE_MS
      }
      window.endsAt = Math.max(window.endsAt, window.resetsAt)
      if (known === undefined) this.entries.set(now, key, window)
    }
    return {
      allowed,
      existed,
      count,
      resetAfterMs: Math.ceil(keepsTime ? resetsAt - now : windowMs),
    }
  }

  copy(key: string): Copy | undefined {
    const now = this.clock.now()
    const window = this.entries.get(now, key)
    if (window === undefined) return undefined
    const { count, resetsAt, endsAt, setAt, version } = window
    return { key, count, resetAfterMs: resetsAt - now, keepMs: endsAt - now, setAt, version }
  }

  /**
   * Keeps the newer of a copy and the window here. It never adds them up: a copy may arrive twice,
   * and a count that is too high would block a client that did nothing wrong.
   */
  merge(copy: Copy): void {
    const own = this.copy(copy.key)
    if (own !== undefined && !isNewer(copy, own)) return
    const now = this.clock.now()
    const { key, count, resetAfterMs, keepMs, setAt, version } = copy
    const window = { count, resetsAt: now + resetAfterMs, endsAt: now + keepMs, setAt, version }
    this.entries.set(now, key, window)
  }

  /** Forgets a window that its owner has now. Returns false if it has changed since it was copied. */
  release({ key, setAt, version }: Copy): boolean {
    const own = this.copy(key)
    if (own !== undefined && (own.setAt !== setAt || own.version !== version)) return false
    this.entries.delete(key)
    return true
  }
}

/** The name of the limiter that the key of a take belongs to. */
export function limiterOf(key: string): string {
  return key.slice(0, key.indexOf('\n'))
}

export function overwrites({ operation }: Take): boolean {
  return operation === 'set' || operation === 'delete'
}

function isNewer(one: Copy, other: Copy): boolean {
  return one.setAt === other.setAt ? one.version > other.version : one.setAt > other.setAt
}

export function takenOf(allowed: boolean, remaining: number, resetAfterMs: number): Taken {
  return { allowed, remaining, retryAfterMs: allowed ? 0 : resetAfterMs, resetAfterMs }
}
