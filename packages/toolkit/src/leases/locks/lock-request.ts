import { RESERVED } from '../../common/checks.ts'
import type { Holding } from '../holder/holding.ts'

/** A process's pending request to the store for a lock. A process has at most one for each lock. */
export class LockRequest {
  readonly name: string
  /** The lock's name at the store. */
  readonly leaseName: string
  readonly ifAvailable: boolean
  /**
   * When the `lock` call began to wait. If the call lost its lease before its work began, this is
   * when it asked again.
   */
  readonly calledAt: number
  /**
   * The position of the `lock` call among the lock's waiters, as returned by `LockOrder.enqueue`.
   */
  readonly place: number
  isCancelled = false
  /**
   * Why the last attempt to get the lock failed, for the timeout's error message. A lock that is
   * merely taken does not count as a failure.
   */
  problem: string | undefined
  /** Interrupts the request's current wait, so that it notices a cancellation. */
  interrupt: (() => void) | undefined

  constructor(name: string, ifAvailable: boolean, calledAt: number, place: number) {
    this.name = name
    this.leaseName = leaseNameOf(name)
    this.ifAvailable = ifAvailable
    this.calledAt = calledAt
    this.place = place
  }

  cancel(): void {
    this.isCancelled = true
    this.interrupt?.()
  }
}

/** Decides the order in which processes get a lock. Mutual exclusion comes from the store alone. */
export interface LockOrder {
  /** Whether a process can request the lock for its next call while it still holds the lock. */
  readonly asksAhead: boolean
  /** Why the store cannot decide waiting requests, if the reason is known. */
  readonly problem?: string | undefined
  /**
   * Returns the position of a new `lock` call among the lock's waiters. Only needed if the store
   * has no queue of its own.
   */
  enqueue?(name: string): number
  /**
   * Waits for the lock. Resolves with undefined if the request is cancelled before the grant, or if
   * it has `ifAvailable` and the lock is taken.
   */
  acquire(request: LockRequest): Promise<Holding | undefined>
  /**
   * Called when this process loses the lease while the lock's work is still running. Lets other
   * processes take the lock without waiting for that work to end.
   */
  stepAside?(name: string): void
  /** Called when the work has ended and the lease has been released. */
  leave?(name: string): void
  /** Called when no call in this process holds or waits for the lock any more. */
  unused?(name: string): void
  /** Called last in a shutdown. Releases what the store may have granted to failed requests. */
  withdrawUnanswered?(): Promise<void>
}

export function leaseNameOf(lock: string): string {
  return `${RESERVED}lock:${lock}`
}
