import type { ClaimLog } from './claim-log.ts'
import { type Epoch, majorityOf } from './epochs.ts'
import type { ProposerParts } from './proposer.ts'

/** Brings what this side of a split has decided to the leader of the lineage that goes on. */
export class Merging {
  /** The epochs that this process has left for another lineage, until the leader has their claims. */
  unmerged: readonly Epoch[] = []
  private readonly parts: ProposerParts
  private readonly log: ClaimLog
  /** Up to this cursor, the log may have claims that the leader lacks. */
  private unoffered = 0

  constructor(parts: ProposerParts, log: ClaimLog) {
    this.parts = parts
    this.log = log
  }

  get hasUnoffered(): boolean {
    return this.unoffered > 0
  }

  /** The leader has to learn what this side knows of the key before it decides. */
  holdsBack(key: string): boolean {
    return this.unmerged.length > 0 || (this.hasUnoffered && this.log.get(key) !== undefined)
  }

  /** Makes sure that the leader gets all claims that are in the log now. */
  offerLog(): void {
    this.unoffered = this.log.end
  }

  /** This process has learnt of a lineage in whose beginning it had no part. */
  begin(former: Epoch, current: Epoch): void {
    const { liveness, replication } = this.parts
    for (const id of current.acceptors) liveness.revive(id)
    replication.shareTokens()
    this.unmerged = [...this.unmerged, former]
  }

  tick(): void {
    const { host, epochs, replication } = this.parts
    if (epochs.current === undefined) return
    const { acceptors, lineage } = epochs.current
    if (this.hasUnoffered && !replication.hasDelivered(acceptors[0], this.unoffered)) {
      replication.offer(acceptors[0])
    } else {
      this.unoffered = 0
      host.announceMerged(lineage)
    }
    this.unmerged = this.unmerged.filter((epoch) => !this.isMerged(epoch, lineage))
  }

  /** A majority of an epoch knows each of its claims. */
  private isMerged(epoch: Epoch, lineage: number): boolean {
    const { host, liveness } = this.parts
    const { acceptors } = epoch
    const behind = acceptors.filter(
      (id) => host.statusOf(id) === 'absent' || (host.mergedInto(id) ?? lineage) !== lineage,
    )
    const hasMajority = acceptors.length - behind.length >= majorityOf(epoch)
    return hasMajority || behind.every((id) => liveness.isOverdue(id))
  }
}
