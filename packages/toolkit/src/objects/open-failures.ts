import type { ClusterNode } from '../node/node.ts'
import type { CancelTimer } from '../runtime/runtime.ts'

/** Fewer failures in a row may be the fault of their ids. */
const FAILURES_TO_TRIP = 3
const LONGEST_BACKOFF = 8
const REMEMBERED_KEYS = 1_000
const REMEMBERED_MS = 60_000

/**
 * A circuit breaker for `open`. A process at which it fails stays the emptiest, so callers would
 * bring it every new object. It declines them instead, except for a few that show when it has healed.
 */
export class OpenFailures {
  private readonly node: ClusterNode
  private readonly streaks = new Map<string, { failures: number; declined: number }>()
  private readonly keys = new Set<string>()
  private cancelForgetting: CancelTimer | undefined

  constructor(node: ClusterNode) {
    this.node = node
  }

  /** How often in a row `open` has failed for objects of this name. */
  countOf(name: string): number {
    return this.streaks.get(name)?.failures ?? 0
  }

  failed(name: string, key: string): void {
    const { keys } = this
    this.streaks.set(name, { failures: this.countOf(name) + 1, declined: 0 })
    keys.add(key)
    for (const oldest of keys) if (keys.size <= REMEMBERED_KEYS || !keys.delete(oldest)) break
    this.cancelForgetting?.()
    this.cancelForgetting = this.node.clock.after(REMEMBERED_MS, () => keys.clear())
  }

  succeeded(name: string, key: string): void {
    this.streaks.delete(name)
    this.keys.delete(key)
  }

  /** Whether another process had better open this object. */
  declines(name: string, key: string): boolean {
    if (this.keys.has(key)) return true
    const streak = this.streaks.get(name)
    if (streak === undefined || streak.failures < FAILURES_TO_TRIP) return false
    // Counting objects instead of time keeps this below a fair share at any rate of new objects.
    const interval = this.node.view.joined.length * Math.min(streak.failures, LONGEST_BACKOFF)
    return ++streak.declined % interval !== 0
  }
}
