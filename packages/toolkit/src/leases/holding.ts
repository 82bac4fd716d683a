import { HearsayError } from '../common/errors.ts'
import type { CancelTimer, Clock } from '../runtime/runtime.ts'
import type { HeldLease, Lease } from './lease-store.ts'
import { watchedSignal } from './signal.ts'

/** The holder stops a tenth early, because its clock may run slower than the store's. */
const SAFE_SHARE = 0.9

/** A lease that this process holds, and the deadline on its own monotonic clock. */
export class Holding {
  readonly held: HeldLease
  private readonly clock: Clock
  private readonly controller = new AbortController()
  private deadline = Number.POSITIVE_INFINITY
  private cancelTimer: CancelTimer | undefined
  private loss: HearsayError | undefined

  constructor(clock: Clock, held: HeldLease) {
    this.clock = clock
    this.held = held
  }

  /**
   * Creates what the application's work is given.
   * @param check runs whenever the signal is read, and may abort it
   */
  toLease(name: string, check?: () => void): Lease {
    const { holder: _, ...grant } = this.held
    const signal = watchedSignal(this.controller, () => {
      if (this.lost === undefined) check?.()
    })
    return { ...grant, name, signal }
  }

  /** Reads the clock, because after a pause the work may run before any timer does. */
  get lost(): HearsayError | undefined {
    if (this.clock.now() >= this.deadline) this.expire()
    return this.loss
  }

  /** The store counts from when a request arrived, so counting from when it was sent is safe. */
  extend(sentAt: number, leaseMs: number): void {
    if (this.lost !== undefined) return
    this.cancelTimer?.()
    this.deadline = sentAt + SAFE_SHARE * leaseMs
    this.cancelTimer = this.clock.after(this.deadline - this.clock.now(), () => this.expire())
  }

  lose(why: string): void {
    if (this.loss !== undefined) return
    this.loss = new HearsayError('ERR_LEASE_LOST', `The lease was lost, because ${why}.`)
    this.abort()
  }

  /** Asks the work to end. The reason is the usual `AbortError`, which callers already ignore. */
  abort(): void {
    this.controller.abort()
  }

  end(): void {
    this.cancelTimer?.()
    this.deadline = Number.POSITIVE_INFINITY
  }

  private expire(): void {
    this.lose('it could not be renewed in time')
  }
}
