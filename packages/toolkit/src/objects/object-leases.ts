import type { Backend } from '../leases/holder/backend.ts'
import type { Holding } from '../leases/holder/holding.ts'
import type { Decision, Leases } from '../leases/holder/leases.ts'
import { Batcher } from '../leases/store/batcher.ts'
import type { ClusterNode } from '../node/node.ts'
import { leaseNameOf } from './protocol.ts'

const BATCHES = { size: 250, concurrency: 1 }

/** Thousands of objects open or close at once in a deploy, and must not swamp the store. */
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

  /** Makes one attempt. There must be no other in progress for this key. */
  acquire(key: string): Promise<Decision> {
    return this.acquiring.add(leaseNameOf(key))
  }

  release(holding: Holding): Promise<void> {
    return this.releasing.add(holding)
  }

  /** Forgets a lost lease once the store has let it expire. */
  expire(holding: Holding): void {
    this.node.clock.after(this.backend.leaseMs, () => void this.release(holding))
  }
}
