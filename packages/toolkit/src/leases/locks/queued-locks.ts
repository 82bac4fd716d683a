import { backoff } from '@hearsay/memberlist/internal'
import { messageOf } from '../../common/errors.ts'
import { Condition } from '../../common/timing.ts'
import type { InitialCopy } from '../../node/initial-copy.ts'
import type { ClusterNode } from '../../node/node.ts'
import type { Clock } from '../../runtime/runtime.ts'
import type { Backend } from '../holder/backend.ts'
import type { Holding } from '../holder/holding.ts'
import type { Leases } from '../holder/leases.ts'
import type { PeerStore } from '../peers/peer-store.ts'
import type { LockOrder, LockRequest } from './lock-request.ts'

const retryMs = backoff(10, 500)

interface Parts {
  readonly backend: Backend
  readonly leases: Leases
  readonly peers: PeerStore
  readonly copy: InitialCopy
}

/**
 * Orders the waiters for locks in a cluster without a coordinator. The peers' leader keeps the
 * queue, and serves the `lock` call that has waited longest. Time spent behind other calls of the
 * same process counts too.
 */
export class QueuedLocks implements LockOrder {
  readonly asksAhead = true
  private readonly clock: Clock
  private readonly backend: Backend
  private readonly leases: Leases
  private readonly peers: PeerStore
  private readonly copy: InitialCopy
  private readonly pause: Condition
  /** The locks whose work runs in this process, even if it has lost its lease. */
  private readonly running = new Set<string>()

  constructor(node: ClusterNode, { backend, leases, peers, copy }: Parts) {
    this.clock = node.clock
    this.backend = backend
    this.leases = leases
    this.peers = peers
    this.copy = copy
    this.pause = new Condition(node.clock)
    node.view.changes.add(() => this.pause.notify())
  }

  get problem(): string | undefined {
    return this.peers.obstacle?.message
  }

  async acquire(request: LockRequest): Promise<Holding | undefined> {
    const { backend, leases, peers, running } = this
    const { name, ifAvailable } = request
    // Retries can reuse this holder id. Each request to the leader of the peers' vote has its own
    // ticket number, so the leader cannot mistake a late message of one attempt for another.
    const lease = { name: request.leaseName, holder: backend.newHolder() }
    const isOver = (): boolean => request.isCancelled
    for (let retries = 0; ; retries++) {
      if (isOver()) return undefined
      // The leader orders requests by how long they have waited. A retry reports no waiting time,
      // so it goes to the back of the queue.
      const waitedMs = retries === 0 ? this.clock.now() - request.calledAt : 0
      request.problem = backend.obstacle ?? this.copy.obstacle()
      try {
        const pendingGrant =
          request.problem === undefined
            ? peers.ask(lease, { waits: !ifAvailable, waitedMs })
            : undefined
        request.interrupt = pendingGrant?.cancel
        const grant = await pendingGrant?.granted
        if (grant !== undefined && !running.has(name)) {
          leases.checkInTime(grant.since)
          const holding = leases.hold({ token: grant.token, ...lease }, grant.since)
          const decision = leases.isBehind ? await leases.catchUp(holding) : holding
          if (typeof decision === 'string') throw new Error(decision)
          running.add(name)
          return holding
        }
        // We cannot use a grant while an earlier call's work still runs in this process, as it may
        // after losing its lease. Two calls for one lock must never overlap, so give the grant
        // back.
        if (grant !== undefined) await peers.release(lease)
        if (pendingGrant !== undefined && ifAvailable) return undefined
      } catch (error) {
        request.problem = messageOf(error)
        await peers.release(lease)
      }
      request.interrupt = () => this.pause.notify()
      if (!isOver()) await this.pause.wait(retryMs(retries))
    }
  }

  leave(name: string): void {
    this.running.delete(name)
  }
}
