import type { HearsayError } from '../common/errors.ts'
import type { Holding } from './holding.ts'
import type { LeaseRequest } from './lease-store.ts'

/** One call of `lock` until it has the lease. */
export class Waiter {
  readonly name: string
  readonly request: LeaseRequest
  readonly ifAvailable: boolean
  /** Why it no longer waits. */
  error: HearsayError | undefined
  /** Why the last attempt was not decided. */
  problem: string | undefined
  /** Interrupts what it is waiting for at the moment. */
  interrupt: (() => void) | undefined

  constructor(name: string, request: LeaseRequest, ifAvailable: boolean) {
    this.name = name
    this.request = request
    this.ifAvailable = ifAvailable
  }

  end(error: HearsayError): void {
    this.error ??= error
    this.interrupt?.()
  }
}

/** The order in which callers get a lock. Only the store makes it exclusive. */
export interface LockOrder {
  /** Resolves with undefined as soon as the waiter ends, or if the lock is not available. */
  acquire(waiter: Waiter): Promise<Holding | undefined>
  /** The lease is lost, but the work goes on. Other processes should not wait for it. */
  stepAside?(name: string): void
  /** The work has ended, and the lease is released. */
  leave(name: string): void
}
