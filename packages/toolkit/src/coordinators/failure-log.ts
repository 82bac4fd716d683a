import type { Clock } from '../runtime/runtime.ts'

/** How long a failure must last before it is logged. A retry often fixes it sooner. */
const LASTING_MS = 1_000
/**
 * A cause is forgotten after this long without a failure. That is longer than any pause between
 * retries.
 */
const FORGET_MS = 90_000
const MAX_CAUSES = 16

interface Cause {
  readonly since: number
  readonly at: number
  readonly isLogged: boolean
}

/**
 * Logs a cause of failure if it recurs at least a second after it first occurred, even if other
 * calls succeed meanwhile. The cause is not logged again until it has been forgotten (see
 * `FORGET_MS`).
 */
export class FailureLog {
  private readonly clock: Clock
  private readonly warn: (text: string) => void
  private readonly causes = new Map<string, Cause>()

  constructor(clock: Clock, warn: (text: string) => void) {
    this.clock = clock
    this.warn = warn
  }

  add(message: string): void {
    const { causes } = this
    const now = this.clock.now()
    for (const [each, { at }] of causes) if (now > at + FORGET_MS) causes.delete(each)
    // Ignore digits: drivers number their connections, so one cause can produce many different
    // messages.
    const cause = message.replace(/\d+/g, '')
    if (causes.size === MAX_CAUSES && !causes.has(cause)) return
    const { since, isLogged } = causes.get(cause) ?? { since: now, isLogged: false }
    const hasLasted = now >= since + LASTING_MS
    causes.set(cause, { since, at: now, isLogged: hasLasted })
    if (hasLasted && !isLogged) this.warn(`Calls to the coordinator keep failing. ${message}`)
  }
}
