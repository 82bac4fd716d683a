import { detached } from '@hearsay/memberlist/internal'
import { Queue } from '../../common/queue.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Holding } from '../holder/holding.ts'
import { type LockOrder, LockRequest } from './lock-request.ts'

/** Telling a nested call from a concurrent one would need async hooks, which slow every promise. */
const HELD_HERE =
  'This process holds it. Locks are not reentrant, so a call within the work of the same lock never gets it.'

/** One call of `lock` until it has the lease. */
export interface LockCall {
  readonly ifAvailable: boolean
  readonly calledAt: number
  /** Gets undefined if the lock is not available. After a holding, the caller has to `release`. */
  settle(holding: Holding | undefined): void
}

type PlacedCall = LockCall & { readonly place: number }

export interface LockHost {
  readonly clock: Clock
  release(holding: Holding): Promise<void>
  /** No call holds the lock or waits for it any more. */
  unused(name: string): void
}

/**
 * The calls of this process for one lock, in the order in which they were made. Only the first is
 * known to the store, so the others cost little and nobody else has to keep them.
 */
export class LocalQueue {
  readonly name: string
  readonly waiting = new Queue<PlacedCall>()
  private readonly host: LockHost
  private readonly order: LockOrder
  private request: LockRequest | undefined
  private isHeld = false

  constructor(name: string, host: LockHost, order: LockOrder) {
    this.name = name
    this.host = host
    this.order = order
  }

  get isTaken(): boolean {
    return this.isHeld || this.waiting.size > 0
  }

  /** Why a call has to wait, unless another process holds the lock. */
  get problem(): string | undefined {
    return this.isHeld ? HELD_HERE : this.request?.problem
  }

  /** Returns a function that withdraws the call. */
  add(given: LockCall): () => void {
    const call = { ...given, place: this.order.enqueue?.(this.name) ?? 0 }
    const entry = this.waiting.push(call)
    this.advance()
    return () => {
      const wasFirst = this.waiting.first === call
      if (this.waiting.remove(entry) && wasFirst && !this.passesOn()) this.request?.cancel()
    }
  }

  async release(holding: Holding): Promise<void> {
    await this.host.release(holding)
    this.order.leave?.(this.name)
    this.isHeld = false
    this.advance()
  }

  /**
   * Under overload the first call is always about to time out, and its grant would come too late.
   * So the next call takes over its request, if that call has waited at least half as long.
   */
  private passesOn(): boolean {
    const { request } = this
    const next = this.waiting.first
    if (request === undefined || next === undefined || request.ifAvailable) return false
    return next.calledAt - request.calledAt <= this.host.clock.now() - next.calledAt
  }

  private advance(): void {
    const { first } = this.waiting
    if (this.request !== undefined || (this.isHeld && !this.order.asksAhead)) return
    // The request may serve a later call, so it does not belong to this one's context.
    if (first !== undefined) void detached(() => this.acquire(first))
    else if (!this.isHeld) this.host.unused(this.name)
  }

  private async acquire({ ifAvailable, calledAt, place }: PlacedCall): Promise<void> {
    const { order, name } = this
    const request = new LockRequest(name, ifAvailable, calledAt, place)
    this.request = request
    const holding = await order.acquire(request)
    this.request = undefined
    const call = holding !== undefined || !request.isCancelled ? this.waiting.shift() : undefined
    this.isHeld ||= holding !== undefined
    call?.settle(holding)
    if (holding !== undefined && call === undefined) await this.release(holding)
    else this.advance()
  }
}
