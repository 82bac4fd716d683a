import { checkName, checkOptionsOf, RESERVED } from '../common/checks.ts'
import { checkFunction } from '../common/emitter.ts'
import { HearsayError } from '../common/errors.ts'
import { Condition } from '../common/timing.ts'
import type { Feature } from '../node/feature.ts'
import type { ClusterNode } from '../node/node.ts'
import { Backend } from './backend.ts'
import type { Holding } from './holding.ts'
import type { Lease } from './lease-store.ts'
import { checkRoom, Leases } from './leases.ts'
import { type LockOrder, Waiter } from './lock-waiter.ts'
import { PolledLocks } from './polled-locks.ts'
import { QueuedLocks } from './queued-locks.ts'

export interface LockOptions {
  /** Ends the waiting with ERR_ABORTED. It has no effect once the work has begun. */
  readonly signal?: AbortSignal
  /** Ends the waiting with ERR_TIMEOUT. Default: no limit. */
  readonly timeoutMs?: number
  /** Gives undefined instead of waiting if the lock is held. */
  readonly ifAvailable?: boolean
}

export interface LockStats {
  readonly held: number
  readonly waiting: number
  readonly acquired: number
  /** How often a lease was lost before its work ended. */
  readonly lost: number
}

/** The application's locks. */
export class Locks implements Feature {
  private readonly node: ClusterNode
  private readonly backend: Backend
  private readonly leases: Leases
  private readonly queued: QueuedLocks
  private readonly polled: PolledLocks
  /** For each name, how many calls of this process hold it or wait for it. */
  private readonly wanted = new Map<string, number>()
  private readonly waiters = new Set<Waiter>()
  private readonly released: Condition
  private readonly counts = { held: 0, acquired: 0, lost: 0 }
  private hasStopped = false

  constructor(node: ClusterNode) {
    this.node = node
    this.backend = node.use(Backend)
    this.leases = node.use(Leases)
    this.queued = node.use(QueuedLocks)
    this.polled = node.use(PolledLocks)
    this.released = new Condition(node.clock)
  }

  async lock<Result>(
    name: string,
    work: (lease: Lease) => Result,
    options: LockOptions = {},
  ): Promise<Awaited<Result> | undefined> {
    const { node, counts, wanted } = this
    const order: LockOrder = this.backend.queue === undefined ? this.polled : this.queued
    checkFunction(work, 'The work of a lock')
    const waiter = this.newWaiter(name, { ...options })
    wanted.set(name, (wanted.get(name) ?? 0) + 1)
    try {
      const stopWaiting = this.startWaiting(waiter, { ...options })
      const holding = await order.acquire(waiter)
      stopWaiting()
      if (holding === undefined && waiter.error !== undefined) throw waiter.error
      if (holding === undefined) return undefined
      holding.onLost = ({ message }) => {
        node.logger.warn(`The work of the lock "${name}" is aborted. ${message}`)
        order.stepAside?.(name)
      }
      counts.acquired++
      counts.held++
      try {
        return await this.run(name, work, holding)
      } finally {
        node.keepAlive.began()
        await this.leases.release(holding)
        node.keepAlive.finished()
        order.leave(name)
        counts.held--
        this.released.notify()
      }
    } finally {
      const others = (wanted.get(name) ?? 1) - 1
      if (others > 0) wanted.set(name, others)
      else wanted.delete(name)
    }
  }

  /** The calls that wait, each with the name of its lock. */
  get waiting(): Iterable<{ readonly name: string }> {
    return this.waiters
  }

  stats(): LockStats {
    return { ...this.counts, waiting: this.waiters.size }
  }

  /** A process that is leaving may still take locks, to finish the requests that it has accepted. */
  handOver(_graceMs: number, deadline: number): Promise<unknown> {
    return this.released.until(() => this.counts.held === 0, deadline - this.node.clock.now())
  }

  /** A waiter may have got its lock while other features were handing over. */
  completeWork(deadline: number): Promise<unknown> {
    this.hasStopped = true
    for (const waiter of this.waiters) waiter.end(closed())
    return this.handOver(0, deadline)
  }

  private async run<Result>(
    name: string,
    work: (lease: Lease) => Result,
    holding: Holding,
  ): Promise<Awaited<Result>> {
    let result: Awaited<Result>
    this.node.keepAlive.hold()
    try {
      result = await work(holding.toLease(name))
    } catch (error) {
      this.checkHeld(name, holding, error)
      throw error
    } finally {
      this.node.keepAlive.release()
    }
    this.checkHeld(name, holding)
    return result
  }

  private checkHeld(name: string, { lost }: Holding, cause?: unknown): void {
    if (lost === undefined) return
    this.counts.lost++
    const text = `The lock "${name}" was not held until its work ended. ${lost.message}`
    throw new HearsayError('ERR_LEASE_LOST', text, cause)
  }

  private newWaiter(name: string, options: LockOptions): Waiter {
    checkName(name)
    checkOptionsOf('lock', options, 'signal', 'timeoutMs', 'ifAvailable')
    if (this.hasStopped) throw closed()
    if (options.signal?.aborted) throw aborted(name, options.signal)
    if (!this.wanted.has(name)) checkRoom(this.wanted.size, 'different locks')
    const request = { name: `${RESERVED}lock:${name}`, holder: this.backend.newHolder() }
    return new Waiter(name, request, options.ifAvailable === true)
  }

  /** Returns the function that ends the waiting. */
  private startWaiting(waiter: Waiter, { signal, timeoutMs }: LockOptions): () => void {
    const { clock, keepAlive } = this.node
    const { name } = waiter
    const abort = (): void => waiter.end(aborted(name, signal))
    const timeOut = (): void => {
      const problem =
        waiter.problem ?? this.backend.queue?.obstacle?.message ?? 'Another call holds it.'
      const text = `The lock "${name}" was not acquired within ${timeoutMs} ms. ${problem}`
      waiter.end(new HearsayError('ERR_TIMEOUT', text))
    }
    const cancelTimer = timeoutMs === undefined ? undefined : clock.after(timeoutMs, timeOut)
    signal?.addEventListener('abort', abort)
    this.waiters.add(waiter)
    keepAlive.began()
    return () => {
      this.waiters.delete(waiter)
      signal?.removeEventListener('abort', abort)
      cancelTimer?.()
      keepAlive.finished()
    }
  }
}

function aborted(name: string, signal: AbortSignal | undefined): HearsayError {
  const text = `Waiting for the lock "${name}" was aborted.`
  return new HearsayError('ERR_ABORTED', text, signal?.reason)
}

function closed(): HearsayError {
  return new HearsayError('ERR_CLOSED', 'This process has left the cluster, so it gets no lock.')
}
