import { RESERVED } from '../../common/checks.ts'
import type { Holding } from '../holder/holding.ts'

/** A process's request for a lock, until it has the lease. There is one at a time for each lock. */
export class LockRequest {
  readonly name: string
  /** The lock's name at the store. */
  readonly leaseName: string
  readonly ifAvailable: boolean
  /** When the call was made that it stands for. */
  readonly calledAt: number
  /** What `enqueue` gave that call. */
  readonly place: number
  isCancelled = false
  /** Why the last attempt was not decided. */
  problem: string | undefined
  /** Interrupts what it is waiting for at the moment. */
  interrupt: (() => void) | undefined

  constructor(name: string, ifAvailable: boolean, calledAt: number, place: number) {
    this.name = name
    this.leaseName = `${RESERVED}lock:${name}`
    this.ifAvailable = ifAvailable
    this.calledAt = calledAt
    this.place = place
  }

  cancel(): void {
    this.isCancelled = true
    this.interrupt?.()
  }
}

/** The order in which processes get a lock. Only the store makes it exclusive. */
export interface LockOrder {
  /** Whether a process can ask for its next turn while it holds the lock. */
  readonly asksAhead: boolean
  /** Why a request that waits at the store gets no decision, if that is known. */
  readonly problem?: string | undefined
  /** Gives a new call its place, for a store that does not order the calls itself. */
  enqueue?(name: string): number
  /** Resolves with undefined if the request is cancelled in time, or the lock is not available. */
  acquire(request: LockRequest): Promise<Holding | undefined>
  /** The lease is lost, but the work goes on. Other processes should not wait for it. */
  stepAside?(name: string): void
  /** The work has ended, and the lease is released. */
  leave?(name: string): void
  /** No call of this process holds the lock or waits for it any more. */
  unused?(name: string): void
}
