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
 * A coordinator's store, made safe for the rolling deploy that adds or removes it. While the switch
 * `asksPeers`, a name must be won from both (invariant 7). The peers never decide in its place.
 */
export class CoordinatedStore implements Omit<LeaseStore, 'release'> {
  readonly switch: StoreSwitch
  private readonly parts: SwitchParts

  constructor(parts: SwitchParts) {
    this.parts = parts
    this.switch = new StoreSwitch(parts)
  }

  /** Invariant 4: the holder has to stop before its lease ends at either store. */
  get leaseMs(): number {
    const { leaseMs } = this.parts.coordinator
    return this.switch.asksPeers ? Math.min(leaseMs, this.parts.peers.leaseMs) : leaseMs
  }

  async claim(request: ClaimRequest, signal: AbortSignal): Promise<boolean> {
    const { node, agreement, coordinator, peers } = this.parts
    await agreement?.verify()
    agreement?.check(request.ageMs)
    const calledAt = node.clock.now() - request.ageMs
    // Only live claims are copied, so a call from the time of the switch still has to ask the peers.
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
    // A process with another store that has vanished may still hold its lease.
    agreement?.check(coordinator.leaseMs)
    if (!this.switch.asksPeers) {
      const grants = await coordinator.acquire(requests, signal)
      if (!this.switch.asksPeers) return grants
      // We may have gossiped `harmless` meanwhile, without counting these leases.
      throw new Error('A process without the coordinator has just joined.')
    }
    // After a timeout, nothing would give a reservation back.
    signal.throwIfAborted()
    let grants: (Grant | undefined)[] = []
    const giveBack = (): void => {
      for (const [index, each] of requests.entries()) if (!grants[index]) void peers.release(each)
    }
    // A coordinator that hangs must not keep the name from the voters.
    signal.addEventListener('abort', giveBack)
    try {
      // The peers go first, because a reservation there is free to take back.
      const reserved = await peers.acquire(requests, signal)
      const wanted = requests.filter((_, index) => reserved[index] !== undefined)
      const answers = wanted.length > 0 ? await coordinator.acquire(wanted, signal) : []
      // A grant that comes after the timeout has lost its reservation.
      signal.throwIfAborted()
      grants = reserved.map((reservation) => reservation && answers.shift())
      return grants
    } finally {
      signal.removeEventListener('abort', giveBack)
      // After a timeout, a reservation under this holder belongs to the next attempt.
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
