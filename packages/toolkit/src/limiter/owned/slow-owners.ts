import type { Feature } from '../../node/feature.ts'
import { type HealthReason, listNames } from '../../node/health.ts'
import type { ClusterNode } from '../../node/node.ts'

/**
 * An owner is reported as slow after this many timeouts, spread over at least this long. Anything
 * less is a normal pause or restart.
 */
const LASTING = { timeouts: 3, ms: 3_000 }
/** A slow owner counts as recovered when no request to it has timed out for this long. */
const RECOVERED_MS = 10_000

interface TimeoutStreak {
  readonly firstAt: number
  lastAt: number
  timeouts: number
}

/**
 * Reports in `health()` the processes that keep answering rate limit requests too late, which
 * forces this process to count their keys locally. It keeps at most one entry for each current
 * member.
 */
export class SlowOwners implements Feature {
  private readonly node: ClusterNode
  private readonly streaks = new Map<string, TimeoutStreak>()

  constructor(node: ClusterNode) {
    this.node = node
    node.departures.add((name) => this.streaks.delete(name))
  }

  timedOut(owner: string): void {
    if (this.node.membership.get(owner) === undefined) return
    const now = this.node.clock.now()
    this.forgetRecovered(now)
    const streak = this.streaks.getOrInsert(owner, { firstAt: now, lastAt: now, timeouts: 0 })
    streak.lastAt = now
    streak.timeouts++
  }

  reasons(): HealthReason[] {
    this.forgetRecovered(this.node.clock.now())
    const names = Array.from(this.streaks).flatMap(([owner, { firstAt, lastAt, timeouts }]) =>
      timeouts >= LASTING.timeouts && lastAt - firstAt >= LASTING.ms ? owner : [],
    )
    if (names.length === 0) return []
    const message =
      `Rate limits are inexact: answers from ${listNames(names)} keep coming too late, so this ` +
      'process counts their keys alone. Look for a blocked event loop there, or packet loss.'
    return [{ code: 'limiter-fallback', message }]
  }

  private forgetRecovered(now: number): void {
    for (const [owner, { lastAt }] of this.streaks) {
      if (now - lastAt > RECOVERED_MS) this.streaks.delete(owner)
    }
  }
}
