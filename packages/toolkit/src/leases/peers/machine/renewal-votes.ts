import { type Epoch, halfOf } from './epochs.ts'
import type { Host } from './host.ts'
import type { Body } from './messages.ts'
import { Tally } from './tally.ts'

/** The votes that the acceptors of one epoch have given to the renewals of this process. */
export class RenewalVotes {
  readonly epoch: Epoch
  private readonly host: Host
  private readonly tally = new Tally()
  /** The latest stamp that an acceptor without doubt has confirmed. */
  private vouchedFor = Number.NEGATIVE_INFINITY

  constructor(host: Host, epoch: Epoch) {
    this.host = host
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
   * that was awake, or with all that gossip lists. Returns the latest stamp for which that holds.
   */
  private beyondDoubt(): number {
    const listed = this.epoch.acceptors.filter((id) => this.host.statusOf(id) !== 'absent')
    return Math.max(this.vouchedFor, this.tally.confirmedBy(listed.length) ?? this.vouchedFor)
  }
}
