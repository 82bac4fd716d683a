import type { PeerStore } from '../peers/peer-store.ts'
import type { HeldLease } from '../store/lease-store.ts'

/** The leases that this process holds at any moment, and until when their work relies on them. */
type Holdings = Iterable<{ held: HeldLease; deadline: number; lost: Error | undefined }>

/** During a switch, each lease at the coordinator has a twin at the peers, which keeps voters out. */
export class Reservations {
  private readonly peers: PeerStore
  private readonly holdings: Holdings
  private readonly released = new WeakSet<HeldLease>()
  private renewals = 0
  private reserving: Promise<unknown> | undefined

  constructor(peers: PeerStore, holdings: Holdings) {
    this.peers = peers
    this.holdings = holdings
  }

  /** Invariant 4: a reservation that ends before the work's deadline would let a voter in too soon. */
  get areComplete(): boolean {
    for (const { held, deadline, lost } of this.holdings) {
      if (lost === undefined && !this.peers.covers(held, deadline)) return false
    }
    return true
  }

  /** Says for each lease whether the peers confirm it. A lease from before the switch is new to them. */
  async renew(leases: readonly HeldLease[], signal: AbortSignal): Promise<boolean[]> {
    const { peers } = this
    // A second request for a lease would queue behind the first.
    while (this.reserving !== undefined) await this.reserving.catch(() => undefined)
    signal.throwIfAborted()
    const missing = leases.filter((lease) => !peers.holds(lease) && !this.released.has(lease))
    // It queues: a refusal would end the lease, although the peers may only be holding back their grants.
    const reserving: Promise<unknown> = peers.acquire(missing, signal, true).finally(() => {
      if (this.reserving === reserving) this.reserving = undefined
      // A release could not free what had not been granted yet.
      for (const lease of missing) if (this.released.has(lease)) void peers.release(lease)
    })
    if (missing.length > 0) this.reserving = reserving
    this.renewals++
    try {
      await Promise.all([peers.renew(leases, signal), reserving])
      return leases.map((lease) => peers.holds(lease))
    } finally {
      this.renewals--
    }
  }

  release(lease: HeldLease): void {
    this.released.add(lease)
    void this.peers.release(lease)
  }

  /** A reservation that is left to lapse would refuse its own holder when the next switch begins. */
  releaseAll(): void {
    // A renewal that is on its way would find its reservation gone, and end the lease.
    if (this.renewals === 0) for (const { held } of this.holdings) void this.peers.release(held)
  }
}
