import { detached } from '@hearsay/memberlist/internal'
import { HearsayError } from '../../common/errors.ts'
import { type HeldLease, type Lease, SAFE_SHARE } from '../store/lease-store.ts'
import { watchedSignal } from './signal.ts'

/** The clock and renewal status that a `Holding` reads from the `Leases` object that manages it. */
export interface Holder {
  now(): number
  /** Why the latest renewal failed, if it did. */
  readonly problem: string | undefined
}

/** A lease that this process holds, with its deadline. Once lost, a lease cannot be regained. */
export class Holding {
  readonly held: HeldLease
  readonly acquiredAt: number
  /**
   * The position in this process's map writes at the time of the grant. Later writes may come from
   * the lease's work, so they are sent to the peers before the release.
   */
  readonly writeMark: number
  /**
   * When the request that granted or last renewed the lease was sent. The lease's duration is
   * measured from that time.
   */
  since = Number.NEGATIVE_INFINITY
  deadline = Number.POSITIVE_INFINITY
  /** Called when the lease is lost. */
  onLost: ((error: HearsayError) => void) | undefined
  private readonly holder: Holder
  /**
   * Created on first use, because a signal costs more than an uncontended lock and most work never
   * reads it.
   */
  private controller: AbortController | undefined
  private isAborted = false
  private loss: HearsayError | undefined

  constructor(holder: Holder, held: HeldLease, writeMark: number) {
    this.holder = holder
    this.held = held
    this.writeMark = writeMark
    this.acquiredAt = holder.now()
  }

  /** Creates the `Lease` object that is passed to the application's work. */
  toLease(name: string): Lease {
    const { token, resource } = this.held
    const signalOf = (): AbortSignal => this.signal
    return {
      token,
      ...(resource !== undefined && { resource }),
      name,
      get signal() {
        return signalOf()
      },
    }
  }

  /**
   * The error if the lease is lost. This reads the clock, because after the process was paused or
   * blocked, the work may resume before the timer for the lease's deadline fires.
   */
  get lost(): HearsayError | undefined {
    return this.lostAt(this.holder.now())
  }

  lostAt(now: number): HearsayError | undefined {
    if (now >= this.deadline) this.lose('it could not be renewed in time', this.holder.problem)
    return this.loss
  }

  /**
   * Moves the deadline after a grant or renewal. The store counts the lease from when the request
   * arrived, so counting from when it was sent is safe.
   */
  extend(sentAt: number, leaseMs: number): void {
    this.since = sentAt
    this.deadline = sentAt + SAFE_SHARE * leaseMs
  }

  lose(why: string, detail?: string): void {
    if (this.loss !== undefined) return
    const text = `The lease was lost, because ${why}.${detail === undefined ? '' : ` ${detail}`}`
    this.loss = new HearsayError('ERR_LEASE_LOST', text)
    this.abort()
    this.onLost?.(this.loss)
  }

  /**
   * Aborts the work's signal. The abort reason is the standard `AbortError`, which callers already
   * ignore.
   */
  abort(): void {
    this.isAborted = true
    detached(() => this.controller?.abort())
  }

  end(): void {
    this.deadline = Number.POSITIVE_INFINITY
  }

  private get signal(): AbortSignal {
    if (this.controller === undefined) {
      this.controller = new AbortController()
      watchedSignal(this.controller, () => this.lost)
      if (this.isAborted) this.controller.abort()
    }
    return this.controller.signal
  }
}
