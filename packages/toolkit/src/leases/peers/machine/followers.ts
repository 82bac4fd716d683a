import { type Epoch, type History, majorityOf } from './epochs.ts'
import type { Host } from './host.ts'
import type { LeaseTable } from './lease-table.ts'
import type { PeerLiveness } from './liveness.ts'
import type { Replication } from './replication.ts'

const RETRY_MS = 1_000

/** The leader's state at the start of its epoch. */
export interface EpochStart {
  readonly epoch: Epoch
  readonly history: History
  readonly table: LeaseTable
  /** The end position of the leader's claim log. */
  readonly end: number
}

/**
 * Replicates the leader's state to the other acceptors (the followers): a snapshot of the leases
 * once at the start of the epoch, and the claims continuously.
 */
export class Followers {
  private readonly host: Host
  private readonly epoch: Epoch
  private readonly history: History
  private readonly table: LeaseTable
  private readonly replication: Replication
  /**
   * The end position of the leader's claim log when the epoch began. The claims up to this position
   * come from earlier epochs.
   */
  private readonly inherited: number
  /**
   * When the leader last sent its snapshot of the leases to each acceptor that has not confirmed it
   * yet.
   */
  private readonly uninstalled = new Map<string, number>()
  /** The leader has called the roll for every process that it had met by this time. */
  private calledAt = Number.NEGATIVE_INFINITY

  constructor(host: Host, replication: Replication, { epoch, history, table, end }: EpochStart) {
    this.host = host
    this.epoch = epoch
    this.history = history
    this.table = table
    this.replication = replication
    this.inherited = end
    for (const id of epoch.acceptors.slice(1)) this.install(id)
  }

  /**
   * Whether a majority of this epoch's acceptors has every decision of the earlier epochs. The
   * acceptors of those epochs are then no longer needed.
   */
  get isEstablished(): boolean {
    const hasAll = (id: string): boolean =>
      !this.uninstalled.has(id) && this.replication.hasDelivered(id, this.inherited)
    return this.epoch.acceptors.filter(hasAll).length >= majorityOf(this.epoch)
  }

  get isBusy(): boolean {
    const { host, replication } = this
    return this.epoch.acceptors.some(
      (id) => !replication.hasDelivered(id) && host.statusOf(id) === 'up',
    )
  }

  onInstalled(from: string, epoch: number): void {
    if (epoch === this.epoch.number) this.uninstalled.delete(from)
  }

  /**
   * Makes the other processes speak once the leader has met a newcomer, which gets no seat until all
   * have been heard. Every process replies to an offer of no claims, and copies nothing.
   */
  callRoll(liveness: PeerLiveness): void {
    const { host, calledAt } = this
    const unheard = new Set<string>()
    for (const { id } of host.peers()) {
      const { metAt = calledAt } = liveness.find(id) ?? {}
      if (metAt <= calledAt) continue
      this.calledAt = Math.max(this.calledAt, metAt)
      for (const each of liveness.possiblePredecessorsOf(id)) unheard.add(each)
    }
    for (const id of unheard) host.send(id, { type: 'offer', end: 0 })
  }

  tick(): void {
    const { host } = this
    for (const id of this.epoch.acceptors.slice(1)) {
      if (host.statusOf(id) !== 'up') continue
      const sentAt = this.uninstalled.get(id) ?? Number.POSITIVE_INFINITY
      if (host.now() >= sentAt + RETRY_MS) this.install(id)
      else this.replication.offer(id)
    }
  }

  private install(id: string): void {
    const { host, epoch, history } = this
    this.uninstalled.set(id, host.now())
    host.send(id, { type: 'install', epoch, history, snapshot: this.table.snapshot(host.now()) })
    this.replication.offer(id)
  }
}
