import type {
  ClaimRequest,
  Grant,
  HeldLease,
  LeaseRequest,
  LeaseStore,
} from '../store/lease-store.ts'
import { COORDINATED } from './claim-copier.ts'
import { StoreSwitch, type SwitchParts } from './store-switch.ts'

/**
 * Wraps a coordinator's store to make it safe during the rolling deploy that adds or removes the
 * coordinator. While `switch.asksPeers` is true, a name must be won both at the coordinator and by
 * the peers' vote (invariant 7 of docs/internals/leases.md). The peers' vote is never a substitute
 * for the coordinator's answer.
 */
export class CoordinatedStore implements Omit<LeaseStore, 'release'> {
  readonly switch: StoreSwitch
  private readonly parts: SwitchParts

  constructor(parts: SwitchParts) {
    this.parts = parts
    this.switch = new StoreSwitch(parts)
  }

  /**
   * The lease length. While a deploy adds or removes the coordinator, it is the shorter of the
   * coordinator's and the peers' lengths, because the holder must stop before its lease ends at
   * either store (invariant 4 of docs/internals/leases.md).
   */
  get leaseMs(): number {
    const { leaseMs } = this.parts.coordinator
    return this.switch.asksPeers ? Math.min(leaseMs, this.parts.peers.leaseMs) : leaseMs
  }

  async claim(request: ClaimRequest, signal: AbortSignal): Promise<boolean> {
    const { node, agreement, coordinator, peers } = this.parts
    await agreement?.verify()
    agreement?.check(request.ageMs)
    const calledAt = node.clock.now() - request.ageMs
    // Expired claims are not copied to the coordinator, so a call that was made during the switch
    // must still ask the peers.
    const wasSwitching = this.switch.asksPeers || calledAt <= this.switch.machine.askedPeersAt
    if (!(await coordinator.claim(request, signal))) return false
    if (!wasSwitching && !this.switch.asksPeers) return true
    return await peers.claim({ ...request, holder: COORDINATED + request.holder }, signal)
  }

  async acquire(
    requests: readonly LeaseRequest[],
    signal: AbortSignal,
  ): Promise<(Grant | undefined)[]> {
    const { agreement, coordinator, peers } = this.parts
    await agreement?.verify()
    // Check for a conflicting store over the whole last lease period, because a process that used
    // another store may have disappeared and still hold its lease.
    agreement?.check(coordinator.leaseMs)
    if (!this.switch.asksPeers) {
      const grants = await coordinator.acquire(requests, signal)
      if (!this.switch.asksPeers) return grants
      // A switch of store began during the request. We may already have gossiped that the peers
      // know all our leases (`harmless`), but they do not know the leases just granted.
      throw new Error('A process without the coordinator has just joined.')
    }
    // Do not start after a timeout, because the abort listener would never run to release the
    // reservations.
    signal.throwIfAborted()
    let grants: (Grant | undefined)[] = []
    const giveBack = (): void => {
      for (const [index, each] of requests.entries()) if (!grants[index]) void peers.release(each)
    }
    // If the coordinator hangs, release the reservations at the timeout, so that processes without
    // a coordinator can get the names.
    signal.addEventListener('abort', giveBack)
    try {
      // Ask the peers first, because a reservation there is cheap to undo.
      const reserved = await peers.acquire(requests, signal)
      const wanted = requests.filter((_, index) => reserved[index] !== undefined)
      const answers = wanted.length > 0 ? await coordinator.acquire(wanted, signal) : []
      // Discard a grant that arrives after the timeout, because its reservation at the peers has
      // been released.
      signal.throwIfAborted()
      grants = reserved.map((reservation) => reservation && answers.shift())
      return grants
    } finally {
      signal.removeEventListener('abort', giveBack)
      // After a timeout, the abort listener has already released the reservations at the peers. Any
      // reservations that this holder has now belong to its next attempt.
      if (!signal.aborted) giveBack()
    }
  }

  async renew(leases: readonly HeldLease[], signal: AbortSignal): Promise<boolean[]> {
    const { agreement, coordinator, reservations } = this.parts
    agreement?.check(0)
    if (!this.switch.asksPeers) return await coordinator.renew(leases, signal)
    const both = [coordinator.renew(leases, signal), reservations.renew(leases, signal)]
    const [renewed, reserved] = await Promise.all(both)
    return leases.map((_, index) => renewed[index] && reserved[index])
  }

  async releaseAll(leases: readonly HeldLease[], signal: AbortSignal): Promise<void> {
    const { coordinator, reservations } = this.parts
    for (const lease of leases) reservations.release(lease)
    if (leases.length > 1 && coordinator.releaseAll) await coordinator.releaseAll(leases, signal)
    else await Promise.all(leases.map((lease) => coordinator.release(lease, signal)))
  }
}
