import type { Clock } from '../../runtime/runtime.ts'
import type { Share } from '../load/memory.ts'
import type { WaitParts } from '../load/wait-budget.ts'
import type { Caller } from './caller.ts'

/** The memory overhead of a waiting or running request, excluding its data. */
export const REQUEST_BYTES = 2_048
/** The fraction of a request's timeout that is reserved for the network round trip. */
const TRANSIT = 0.1

/**
 * Decides which requests a handler or an object accepts. It refuses a request if the handler or
 * object has used up its part of the memory budget, or if the answer would come too late. Under
 * overload, the time is thus spent on requests whose callers are still waiting.
 */
export class RequestAdmission {
  private readonly clock: Clock
  private readonly share: Share
  private bytes = 0
  /**
   * How long the last two calls of each method took. The shorter one is the estimate for the next
   * call, since a single slow call does not mean that the next will be slow too.
   */
  private durations: Map<string, readonly [number, number]> | undefined

  constructor({ clock, memory }: WaitParts) {
    this.clock = clock
    this.share = memory.shares.requests
  }

  /** Reserves memory for a request until `release`. Returns false if it does not fit. */
  admit(bytes: number): boolean {
    if (!this.share.admit(bytes, this.bytes)) return false
    this.bytes += bytes
    return true
  }

  release(bytes: number): void {
    this.bytes -= bytes
    this.share.release(bytes)
  }

  /**
   * Called when a request has to wait. Starts recording durations, and returns the request's
   * deadline.
   */
  queued({ timeoutMs }: Caller): number {
    this.durations ??= new Map()
    return this.clock.now() + (1 - TRANSIT) * timeoutMs
  }

  /**
   * Called when the queue is empty. Discards the recorded durations, which may not apply to the
   * next backlog.
   */
  emptied(): void {
    this.durations = undefined
  }

  ended(startedAt: number, method = ''): void {
    const { durations } = this
    durations?.set(method, [durations.get(method)?.[1] ?? 0, this.clock.now() - startedAt])
  }

  isLate(deadline: number, method = ''): boolean {
    return this.clock.now() + Math.min(...(this.durations?.get(method) ?? [0])) > deadline
  }
}
