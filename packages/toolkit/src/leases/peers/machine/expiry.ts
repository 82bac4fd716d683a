import { type Epoch, majorityOf } from './epochs.ts'
import type { Host } from './host.ts'
import type { LeaseTable } from './lease-table.ts'
import type { Body } from './messages.ts'

/**
 * A period during which a holder's leases were expired at one acceptor (voting process). Both times
 * are on the leader's clock.
 */
type Gap = readonly [from: number, to: number]

const ASK_INTERVAL_MS = 50

/**
 * Ends the leases of processes that have stopped renewing them. The leader's own timer is not
 * enough, because a renewal can succeed without reaching the leader. So the leader asks the other
 * acceptors (voting processes), and looks for one moment at which a majority of the acceptors
 * considered the holder's leases expired. Every successful renewal reaches at least one acceptor of
 * that majority, so the holder's own deadline had passed at that moment too. A later renewal does
 * not matter, because a holder never resumes a lease that it has lost.
 */
export class Expiry {
  private readonly host: Host
  private readonly epoch: Epoch
  private readonly table: LeaseTable
  private readonly expire: (owner: string) => void
  /**
   * The other acceptors' replies about holders whose leases have expired at the leader. The outer
   * key is the holder's id, and the inner key is the acceptor's id. The value is the latest period
   * in which that acceptor considered the leases expired.
   */
  private gaps = new Map<string, Map<string, Gap>>()
  private askedAt = Number.NEGATIVE_INFINITY

  constructor(host: Host, epoch: Epoch, table: LeaseTable, expire: (owner: string) => void) {
    this.host = host
    this.epoch = epoch
    this.table = table
    this.expire = expire
  }

  get isBusy(): boolean {
    return this.gaps.size > 0
  }

  /**
   * For each process whose leases have expired at the leader, asks the other acceptors how much
   * time those leases have left there.
   */
  ask(): void {
    const { host, epoch } = this
    const stamp = host.now()
    if (stamp < this.askedAt + ASK_INTERVAL_MS) return
    this.askedAt = stamp
    const owners: string[] = []
    for (const { owner, until, leases } of this.table.sessions.values()) {
      if (until <= stamp && leases.size > 0) owners.push(owner)
    }
    if (owners.length + this.gaps.size === 0) return
    this.gaps = new Map(
      owners.map((owner) => [owner, this.gaps.get(owner) ?? new Map<string, Gap>()]),
    )
    for (const owner of owners) this.decide(owner)
    if (owners.length === 0) return
    for (const id of epoch.acceptors.slice(1)) {
      if (host.statusOf(id) !== 'up') continue
      host.send(id, { type: 'expire', epoch: epoch.number, stamp, owners })
    }
  }

  onExpired(from: string, { stamp, owners }: Body<'expired'>): void {
    const now = this.host.now()
    for (const [owner, leftMs] of owners) {
      // `leftMs` is the time that the leases had left at the acceptor, and is negative if they had
      // expired. It was measured at an unknown time between our request (`stamp`) and now. So the
      // leases had expired there by `now + leftMs` at the latest, and stayed expired until at least
      // `stamp`. Record only that period, which may be empty.
      this.gaps.get(owner)?.set(from, [now + leftMs, stamp])
      this.decide(owner)
    }
  }

  private decide(owner: string): void {
    const gaps = this.gaps.get(owner)
    const session = this.table.sessions.get(owner)
    if (gaps === undefined || session === undefined) return
    if (!this.isOver([session.until, this.host.now()], [...gaps.values()])) return
    this.gaps.delete(owner)
    this.expire(owner)
  }

  private isOver(own: Gap, others: readonly Gap[]): boolean {
    const isIn = ([from, to]: Gap, moment: number): boolean => from <= moment && moment <= to
    const votes = (moment: number): number => 1 + others.filter((gap) => isIn(gap, moment)).length
    return [own, ...others].some(([, to]) => isIn(own, to) && votes(to) >= majorityOf(this.epoch))
  }
}
