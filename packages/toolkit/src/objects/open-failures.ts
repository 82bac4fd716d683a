import type { ClusterNode } from '../node/node.ts'
import type { CancelTimer } from '../runtime/runtime.ts'

/**
 * The number of consecutive `open` failures that trips the circuit breaker. Fewer failures may be
 * caused by the particular object ids, and not by this process.
 */
const FAILURES_TO_TRIP = 3
const LONGEST_BACKOFF = 8
const REMEMBERED_KEYS = 1_000
const REMEMBERED_MS = 60_000

/**
 * A circuit breaker for `open`. A process in which `open` keeps failing has the fewest objects, so
 * callers would send it every new object. The process therefore declines new objects, but still
 * tries a few to find out when it has recovered.
 */
export class OpenFailures {
  private readonly node: ClusterNode
  private readonly streaks = new Map<string, { failures: number; declined: number }>()
  private readonly keys = new Set<string>()
  private cancelForgetting: CancelTimer | undefined

  constructor(node: ClusterNode) {
    this.node = node
  }

  /** How many times in a row `open` has failed for objects of this type. */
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

  /** Whether to decline opening this object, so that another process opens it instead. */
  declines(name: string, key: string): boolean {
    if (this.keys.has(key)) return true
    const streak = this.streaks.get(name)
    if (streak === undefined || streak.failures < FAILURES_TO_TRIP) return false
    // Still accept every `interval`-th object, to find out whether `open` works again. Count
    // requests instead of using a timer. If new objects are rare, a timer would expire before each
    // one, and this failing process would accept them all.
    const interval = this.node.view.joined.length * Math.min(streak.failures, LONGEST_BACKOFF)
    return ++streak.declined % interval !== 0
  }
}
