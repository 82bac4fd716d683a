import { checkName, checkOptionsOf, RESERVED } from '../common/checks.ts'
import { checkFunction } from '../common/emitter.ts'
import { HearsayError, messageOf } from '../common/errors.ts'
import { Condition } from '../common/timing.ts'
import type { Feature } from '../node/feature.ts'
import type { ClusterNode } from '../node/node.ts'
import { Backend } from './backend.ts'
import type { Holding } from './holding.ts'
import type { Lease } from './lease-store.ts'
import { checkRoom, Leases } from './leases.ts'
import { LockQueue, TICKET } from './lock-queue.ts'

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

const FIRST_POLL_MS = 5
/** The first waiter polls, because a holder that has crashed wakes nobody. */
const LONGEST_POLL_MS = 500
/** The others poll too, in case those ahead of them cannot reach the store. */
const BEHIND_POLL_MS = 2_000
/** `ifAvailable` does not overtake waiters, but a ticket may have been given up a moment ago. */
const TICKET_LAG_MS = 20

/** One call of `lock` until it has the lease. */
class Waiter {
  isOver = false
  /** Why the last attempt did not succeed. */
  problem = 'Another call holds it.'
  end: (error: HearsayError) => void = () => undefined
  readonly ended = new Promise<HearsayError>((resolve) => {
    this.end = (error) => {
      this.isOver = true
      resolve(error)
    }
  })
}

/** The application's locks. */
export class Locks implements Feature {
  private readonly node: ClusterNode
  private readonly backend: Backend
  private readonly leases: Leases
  private readonly queues = new Map<string, LockQueue>()
  /** The names that calls of this process hold or wait for. */
  private readonly wanted = new Set<string>()
  private readonly waiters = new Set<Waiter>()
  private readonly released: Condition
  private readonly counts = { held: 0, acquired: 0, lost: 0 }
  private hasStopped = false

  constructor(node: ClusterNode) {
    this.node = node
    this.backend = node.use(Backend)
    this.leases = node.use(Leases)
    this.released = new Condition(node.clock)
    node.state.watch(TICKET, (member, id, ticket) => {
      const name = id.slice(TICKET.length)
      const queue = this.queueOf(name)
      queue.update(member, ticket)
      if (queue.isUnused) this.queues.delete(name)
    })
  }

  async lock<Result>(
    name: string,
    work: (lease: Lease) => Result,
    options: LockOptions = {},
  ): Promise<Awaited<Result> | undefined> {
    const { node, counts } = this
    checkName(name)
    checkFunction(work, 'The work of a lock')
    checkOptionsOf('lock', { ...options }, 'signal', 'timeoutMs', 'ifAvailable')
    const holding = await node.keepAlive.during(this.wait(name, { ...options }))
    if (holding === undefined) return undefined
    counts.acquired++
    counts.held++
    node.keepAlive.hold()
    const lease = holding.toLease(name)
    // Work that outlasts its lease must not keep other processes waiting.
    lease.signal.addEventListener('abort', () => this.queues.get(name)?.stepAside())
    const run = async (): Promise<Awaited<Result>> => await work(lease)
    const [outcome] = await Promise.allSettled([run()])
    const { lost } = holding
    await node.keepAlive.during(this.release(name, holding))
    node.keepAlive.release()
    counts.held--
    this.released.notify()
    const cause: unknown = outcome.status === 'rejected' ? outcome.reason : undefined
    if (lost !== undefined) {
      counts.lost++
      const text = `The lock "${name}" was not held until its work ended. ${lost.message}`
      throw new HearsayError('ERR_LEASE_LOST', text, cause)
    }
    if (outcome.status === 'rejected') throw cause
    return outcome.value
  }

  stats(): LockStats {
    return { ...this.counts, waiting: this.waiters.size }
  }

  /** A process that is leaving may still take locks, to finish the requests that it has accepted. */
  handOver(graceMs: number): Promise<unknown> {
    return this.released.until(() => this.counts.held === 0, graceMs)
  }

  stop(): void {
    this.hasStopped = true
    for (const waiter of this.waiters) waiter.end(closed())
  }

  private async wait(
    name: string,
    { signal, timeoutMs, ifAvailable }: LockOptions,
  ): Promise<Holding | undefined> {
    const aborted = (): HearsayError =>
      new HearsayError('ERR_ABORTED', `Waiting for the lock "${name}" was aborted.`, signal?.reason)
    if (this.hasStopped) throw closed()
    if (signal?.aborted) throw aborted()
    if (!this.wanted.has(name)) checkRoom(this.wanted.size, 'different locks')
    this.wanted.add(name)
    const waiter = new Waiter()
    const abort = (): void => waiter.end(aborted())
    const timeOut = (): void => {
      const text = `The lock "${name}" was not acquired within ${timeoutMs} ms. ${waiter.problem}`
      waiter.end(new HearsayError('ERR_TIMEOUT', text))
    }
    const cancelTimer =
      timeoutMs === undefined ? undefined : this.node.clock.after(timeoutMs, timeOut)
    signal?.addEventListener('abort', abort)
    this.waiters.add(waiter)
    const acquiring = this.acquire(name, waiter, ifAvailable === true)
    const result = await Promise.race([waiter.ended, acquiring])
    this.waiters.delete(waiter)
    signal?.removeEventListener('abort', abort)
    cancelTimer?.()
    if (!(result instanceof HearsayError)) return result
    this.queues.get(name)?.turn.notify()
    // An attempt that is in flight may still succeed.
    void acquiring.then((holding) => holding && this.release(name, holding))
    throw result
  }

  private async acquire(
    name: string,
    waiter: Waiter,
    ifAvailable: boolean,
  ): Promise<Holding | undefined> {
    const queue = this.queueOf(name)
    if (ifAvailable && queue.local.inUse > 0) return undefined
    if (!(await queue.local.enter(waiter.ended))) return undefined
    const request = { name: `${RESERVED}lock:${name}`, holder: this.backend.newHolder() }
    let pollMs = FIRST_POLL_MS
    const yields = ifAvailable && !(await queue.turn.until(() => queue.isFirst, TICKET_LAG_MS))
    while (!waiter.isOver && !yields) {
      if (!ifAvailable && !queue.isFirst && !this.backend.isFailing) {
        queue.drawTicket()
        await queue.turn.until(() => queue.isFirst || waiter.isOver, BEHIND_POLL_MS)
        if (waiter.isOver) break
      }
      const decision = await this.leases.acquire([request]).catch(messageOf)
      if (typeof decision === 'string') {
        waiter.problem = decision
        // A process that cannot reach the store must not hold up those that can.
        if (this.backend.isFailing) queue.dropTicket()
      } else if (decision[0] !== undefined) {
        queue.isHeld = true
        return decision[0]
      } else if (ifAvailable) break
      else queue.drawTicket()
      if (!waiter.isOver) await queue.turn.wait(pollMs)
      pollMs = Math.min(2 * pollMs, LONGEST_POLL_MS)
    }
    this.leave(name)
    return undefined
  }

  private async release(name: string, holding: Holding): Promise<void> {
    await this.leases.release(holding)
    this.leave(name)
  }

  private leave(name: string): void {
    const queue = this.queueOf(name)
    queue.leave()
    if (queue.local.inUse === 0) this.wanted.delete(name)
    if (queue.isUnused) this.queues.delete(name)
  }

  private queueOf(name: string): LockQueue {
    const queue = this.queues.get(name) ?? new LockQueue(this.node, name)
    this.queues.set(name, queue)
    return queue
  }
}

function closed(): HearsayError {
  return new HearsayError('ERR_CLOSED', 'This process has left the cluster, so it gets no lock.')
}
