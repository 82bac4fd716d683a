import type { Clock } from '../../runtime/runtime.ts'
import type { Share } from '../load/memory.ts'
import type { WaitParts } from '../load/wait-budget.ts'
import type { Caller } from './caller.ts'

/** What a request takes beside its data, while it waits or runs. */
export const REQUEST_BYTES = 2_048
/** This part of a request's timeout is kept for the way there and back. */
const TRANSIT = 0.1

/**
 * Decides which requests a handler or an object takes on. It refuses those that do not fit its part
 * of the memory budget, and those that would be answered too late. An overloaded queue thus spends its
 * time on requests that somebody still waits for.
 */
export class RequestAdmission {
  private readonly clock: Clock
  private readonly share: Share
  private bytes = 0
  /** The last two durations of each method, since one slow call says nothing about the next. */
  private durations: Map<string, readonly [number, number]> | undefined

  constructor({ clock, memory }: WaitParts) {
    this.clock = clock
    this.share = memory.shares.requests
  }

  /** Counts the bytes until `release`, if they fit. */
  admit(bytes: number): boolean {
    if (!this.share.admit(bytes, this.bytes)) return false
    this.bytes += bytes
    return true
  }

  release(bytes: number): void {
    this.bytes -= bytes
    this.share.release(bytes)
  }

  /** A request has to wait, so durations are recorded from now on. Returns when it must be answered. */
  queued({ timeoutMs }: Caller): number {
    this.durations ??= new Map()
    return this.clock.now() + (1 - TRANSIT) * timeoutMs
  }

  /** The queue has run empty, so its durations say nothing about the next one. */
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
