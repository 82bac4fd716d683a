import { type Epoch, halfOf } from './epochs.ts'
import type { Host } from './host.ts'
import type { PeerLiveness } from './liveness.ts'
import type { Body } from './messages.ts'
import { Tally } from './tally.ts'

/**
 * Counts the votes of one epoch's acceptors for this process's lease renewals. A renewal is
 * identified by its stamp, the time at which it was sent.
 */
export class RenewalVotes {
  readonly epoch: Epoch
  private readonly host: Host
  private readonly liveness: PeerLiveness
  private readonly tally = new Tally()
  /**
   * The send time of the latest renewal that a trustworthy acceptor has confirmed. An acceptor is
   * not trustworthy after a long stall, because its epoch may have been replaced meanwhile.
   */
  private vouchedFor = Number.NEGATIVE_INFINITY

  constructor(host: Host, liveness: PeerLiveness, epoch: Epoch) {
    this.host = host
    this.liveness = liveness
    this.epoch = epoch
  }

  /**
   * Records an acceptor's vote for a renewal. Returns the send time of the latest renewal that
   * enough acceptors have confirmed, if there is one.
   */
  add(from: string, { stamp, isDoubtful }: Body<'renewed'>): number | undefined {
    const { epoch } = this
    const voter = epoch.acceptors.indexOf(from)
    if (voter < 0) return undefined
    if (!isDoubtful) this.vouchedFor = Math.max(this.vouchedFor, stamp)
    const byHalf = this.tally.add(epoch.number, [voter], halfOf(epoch), stamp)
    return byHalf === undefined ? undefined : Math.min(byHalf, this.beyondDoubt())
  }

  /**
   * Returns the send time of the latest renewal whose votes can be trusted. An acceptor that was
   * stalled for long may have missed the start of a new epoch. So a renewal counts only if an
   * acceptor without such a stall has confirmed it, or if all remaining acceptors have.
   */
  private beyondDoubt(): number {
    const { epoch, host, liveness, tally } = this
    // Do not wait for an acceptor that has sent its final `bye` message, even if gossip seems to
    // list it. After a restart, gossip lists the same name again, and only a link would show that
    // the name now belongs to a new process.
    const remains = (id: string): boolean =>
      host.statusOf(id) !== 'absent' && !liveness.hasEnded(id)
    const stamps = epoch.acceptors.flatMap((id, voter) => (remains(id) ? tally.stampOf(voter) : []))
    return Math.max(this.vouchedFor, Math.min(...stamps))
  }
}
