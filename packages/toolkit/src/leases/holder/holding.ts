import { detached } from '@hearsay/memberlist/internal'
import { HearsayError } from '../../common/errors.ts'
import { type HeldLease, type Lease, SAFE_SHARE } from '../store/lease-store.ts'
import { watchedSignal } from './signal.ts'

/** What a holding needs to know of its process. */
export interface Holder {
  now(): number
  /** Why the latest renewal failed, if it did. */
  readonly problem: string | undefined
}

/** A lease that this process holds, and its deadline. A lease that is lost stays lost. */
export class Holding {
  readonly held: HeldLease
  readonly acquiredAt: number
  /** The process's writes to maps after this mark may be the holder's. */
  readonly writeMark: number
  /** When the request was sent that the lease counts from. */
  since = Number.NEGATIVE_INFINITY
  deadline = Number.POSITIVE_INFINITY
  /** Is called when the lease is lost. */
  onLost: ((error: HearsayError) => void) | undefined
  private readonly holder: Holder
  /** A signal costs more than a free lock, and most work never looks at it. */
  private controller: AbortController | undefined
  private isAborted = false
  private loss: HearsayError | undefined

  constructor(holder: Holder, held: HeldLease, writeMark: number) {
    this.holder = holder
    this.held = held
    this.writeMark = writeMark
    this.acquiredAt = holder.now()
  }

  /** Creates what the application's work is given. */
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

  /** Reads the clock, because after a pause the work may run before any timer does. */
  get lost(): HearsayError | undefined {
    return this.lostAt(this.holder.now())
  }

  lostAt(now: number): HearsayError | undefined {
    if (now >= this.deadline) this.lose('it could not be renewed in time', this.holder.problem)
    return this.loss
  }

  /** The store counts from when a request arrived, so counting from when it was sent is safe. */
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

  /** Asks the work to end. The reason is the usual `AbortError`, which callers already ignore. */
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
