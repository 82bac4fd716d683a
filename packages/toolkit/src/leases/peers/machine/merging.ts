import type { ClaimLog } from './claim-log.ts'
import { type Epoch, majorityOf } from './epochs.ts'
import type { ProposerParts } from './proposer.ts'

/**
 * During a network split, two groups of processes can decide claims under different leaders. When
 * the split heals, one leader remains. This class sends that leader the claims in this process's
 * log. Meanwhile it holds back this process's new claims, so that they cannot win a key that is
 * already taken.
 */
export class Merging {
  /**
   * The epochs from this process's side of a network split. Each stays in the list for as long as
   * we wait for its claims to reach the new leader.
   */
  unmerged: readonly Epoch[] = []
  private readonly parts: ProposerParts
  private readonly log: ClaimLog
  /** The leader must still copy our claim log up to this position. 0 if nothing is outstanding. */
  private unoffered = 0

  constructor(parts: ProposerParts, log: ClaimLog) {
    this.parts = parts
    this.log = log
  }

  get hasUnoffered(): boolean {
    return this.unoffered > 0
  }

  /**
   * Whether a new claim of the key has to wait, because the leader may not have received all
   * earlier claims yet, as after a network split. The leader could otherwise grant a key that is
   * already taken.
   */
  holdsBack(key: string): boolean {
    return this.unmerged.length > 0 || (this.hasUnoffered && this.log.get(key) !== undefined)
  }

  /** Makes sure that the leader will receive every claim that is in the log now. */
  offerLog(): void {
    this.unoffered = this.log.end
  }

  /**
   * Starts handing this process's claims and fencing tokens to a new leader. Called when this
   * process learns of an epoch with a different `lineage` that began without it. An example is an
   * epoch from the other side of a network split.
   */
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

  /**
   * Whether the new leader has the claims of an epoch that we followed during a network split. At
   * least half of that epoch's acceptors store each claim, and any majority includes one of them.
   * So it is enough that a majority has delivered its claims to the leader. The result is also true
   * if all acceptors that have not done so are lost, or have been unresponsive for too long.
   */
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
