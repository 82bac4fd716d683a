import type { Backend } from '../leases/holder/backend.ts'
import type { Holding } from '../leases/holder/holding.ts'
import type { Decision, Leases } from '../leases/holder/leases.ts'
import { Batcher } from '../leases/store/batcher.ts'
import type { ClusterNode } from '../node/node.ts'
import { leaseNameOf } from './protocol.ts'

const BATCHES = { size: 250, concurrency: 1 }

/**
 * Acquires and releases the leases of objects in batches. A deploy opens and closes thousands of
 * objects at once, which must not overload the store.
 */
export class ObjectLeases {
  private readonly node: ClusterNode
  private readonly backend: Backend
  private readonly acquiring: Batcher<string, Decision>
  private readonly releasing: Batcher<Holding, void>

  constructor(node: ClusterNode, backend: Backend, leases: Leases) {
    this.node = node
    this.backend = backend
    this.acquiring = new Batcher(BATCHES, (names) => leases.acquire(names))
    this.releasing = new Batcher(BATCHES, (holdings) =>
      Promise.all(holdings.map((holding) => leases.release(holding))),
    )
  }

  /**
   * Makes one attempt to acquire an object's lease. No other attempt may be in progress for the
   * same key.
   */
  acquire(key: string): Promise<Decision> {
    return this.acquiring.add(leaseNameOf(key))
  }

  release(holding: Holding): Promise<void> {
    return this.releasing.add(holding)
  }

  /**
   * Releases a lost lease only after `leaseMs`, when it has expired at the store anyway. An earlier
   * release would let another process open the object while work is still running here.
   */
  expire(holding: Holding): void {
    this.node.clock.after(this.backend.leaseMs, () => void this.release(holding))
  }
}
