import { Expiring } from './expiring.ts'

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

/** A request to the process that counts. */
export interface Take {
  /** The name of the limiter and the application's key, with a line break in between. */
  readonly key: string
  /** A negative cost gives something back. */
  readonly cost: number
  readonly limit: number
  readonly windowMs: number
  /** Forgets earlier takes and starts a new window now. */
  readonly anew: boolean
}

interface Window {
  taken: number
  readonly endsAt: number
}

/**
 * Counts takes. The window of a key starts with its first take and lasts that take's `windowMs`.
 * Refused takes do not count. Each call passes the monotonic time in ms.
 */
export class Counts {
  /** Grouped by length, so that the windows of each group end in the order in which they began. */
  private readonly byLength = new Map<number, Expiring<Window>>()
  private readonly bound: number

  /** @param bound beyond so many windows of one length the oldest are forgotten, and their keys begin anew */
  constructor(bound = 250_000) {
    this.bound = bound
  }

  take(now: number, { key, cost, limit, windowMs, anew }: Take): Taken {
    let known: Window | undefined
    for (const [lengthMs, windows] of this.byLength) {
      if (anew) windows.delete(key)
      known = windows.get(now, key) ?? known
      if (windows.size === 0) this.byLength.delete(lengthMs)
    }
    const window = known ?? { taken: 0, endsAt: now + windowMs }
    const allowed = window.taken + cost <= limit
    if (allowed) window.taken = Math.max(0, window.taken + cost)
    if (known === undefined && window.taken > 0) {
      const windows = this.byLength.get(windowMs) ?? new Expiring(this.bound)
      this.byLength.set(windowMs, windows)
      windows.set(key, window)
    }
    return takenOf(allowed, Math.max(0, limit - window.taken), Math.ceil(window.endsAt - now))
  }
}

export function takenOf(allowed: boolean, remaining: number, resetAfterMs: number): Taken {
  return { allowed, remaining, retryAfterMs: allowed ? 0 : resetAfterMs, resetAfterMs }
}
