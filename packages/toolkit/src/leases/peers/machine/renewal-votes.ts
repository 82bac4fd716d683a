import { type Epoch, halfOf } from './epochs.ts'
import type { Host } from './host.ts'
import type { PeerLiveness } from './liveness.ts'
import type { Body } from './messages.ts'
import { Tally } from './tally.ts'

/** The votes that the acceptors of one epoch have given to the renewals of this process. */
export class RenewalVotes {
  readonly epoch: Epoch
  private readonly host: Host
  private readonly liveness: PeerLiveness
  private readonly tally = new Tally()
  /** The latest stamp that an acceptor without doubt has confirmed. */
  private vouchedFor = Number.NEGATIVE_INFINITY

  constructor(host: Host, liveness: PeerLiveness, epoch: Epoch) {
    this.host = host
    this.liveness = liveness
    this.epoch = epoch
  }

  /** Returns the latest stamp that enough acceptors have confirmed, if there is one. */
  add(from: string, { stamp, isDoubtful }: Body<'renewed'>): number | undefined {
    const { epoch } = this
    const voter = epoch.acceptors.indexOf(from)
    if (voter < 0) return undefined
    if (isDoubtful !== true) this.vouchedFor = Math.max(this.vouchedFor, stamp)
    const byHalf = this.tally.add(epoch.number, [voter], halfOf(epoch), stamp)
    return byHalf === undefined ? undefined : Math.min(byHalf, this.beyondDoubt())
  }

  /**
   * Doubtful acceptors may have slept through a recovery, so they confirm a renewal only with one
   * that was awake, or with all that remain. Returns the latest stamp for which that holds.
   */
  private beyondDoubt(): number {
    const { epoch, host, liveness, tally } = this
    // After a restart, gossip lists the name again, and only a link shows that it is another process.
    const remains = (id: string): boolean =>
      host.statusOf(id) !== 'absent' && !liveness.hasEnded(id)
    const stamps = epoch.acceptors.flatMap((id, voter) => (remains(id) ? tally.stampOf(voter) : []))
    return Math.max(this.vouchedFor, Math.min(...stamps))
  }
}
