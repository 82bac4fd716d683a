import { isGone, LEFT, type PeerEntry } from '../../core/index.ts'
import { MemberlistError } from '../../errors.ts'
import { endpointText } from '../../transport/address.ts'
import type { Endpoint } from '../../transport/transport.ts'
import type { Member } from '../member.ts'
import type { MemberlistNode } from '../node.ts'
import type { Seeds } from './seeds.ts'

/**
 * Whom a member may join without being told to. A join merges two clusters and their data for good,
 * and addresses are reused. So where we have known a member, we first read the table of whoever
 * answers now. Neither side takes anything from that exchange.
 *
 * We join if that table has us or another of our present members. Otherwise it depends on the address:
 *
 *   a join address       The user says that the cluster is there. We join, unless two clusters of
 *                        several members would merge, and neither a label nor a name connects them.
 *   a member's address   Nobody says so. We join only if all who are there are members that we have
 *                        known, under the same names and at the same addresses. A label is not
 *                        enough, since two deployments of one application share it.
 */
export class JoinRule {
  private readonly node: MemberlistNode
  private readonly seeds: Seeds

  constructor(node: MemberlistNode, seeds: Seeds) {
    this.node = node
    this.seeds = seeds
  }

  /** A member that is alone joins as it did at its start. With a label, only that label answers. */
  get trustsJoinAddresses(): boolean {
    return !this.node.engine.hasCompany || this.node.prepared.security.label.length > 0
  }

  /** @throws MemberlistError ERR_ADDRESS if another cluster is there, and as `Exchanges.pushPull` */
  async allowsJoinAddress(to: Endpoint, signal: AbortSignal): Promise<boolean> {
    const { seeds } = this
    const former = seeds.at(to)?.former
    if (former === undefined) return true
    const { formerState, present, isShared } = await this.read(to, former, signal)
    // It has left, and is not shut down yet.
    if (formerState === LEFT) return false
    if (isShared || this.trustsJoinAddresses || formerState !== undefined) return true
    // Seeds that were re-created under new names know only each other.
    if (present.length <= 1 || present.every(({ record }) => seeds.at(record))) return true
    seeds.giveUp(to)
    const address = endpointText(to.host, to.port)
    const text =
      `The join address ${address} was ${former}'s, and now belongs to a cluster that shares no ` +
      'member with this one. It was not joined. If the two should be one, join it explicitly, and ' +
      'give all members the same label.'
    this.node.warnings.warn('exchange-failed', text, to.host, to.port)
    throw new MemberlistError('ERR_ADDRESS', text, { data: { address } })
  }

  /** @throws MemberlistError as `Exchanges.pushPull` */
  async allowsAddressOf(member: Member, signal: AbortSignal): Promise<boolean> {
    const { formerState, present, isShared } = await this.read(member, member.name, signal)
    if (formerState === LEFT) return false
    const wasOurs = (entry: PeerEntry): boolean =>
      this.isPresent(entry) || this.seeds.departedFrom(entry.record) === entry.record.name.text
    return isShared || (formerState !== undefined && present.every(wasOurs))
  }

  private async read(to: Endpoint, former: string, signal: AbortSignal) {
    const entries = await this.node.exchanges.membersAt(to, signal)
    const isFormer = ({ record }: PeerEntry): boolean => record.name.text === former
    return {
      formerState: entries.find(isFormer)?.state,
      present: entries.filter(({ state }) => !isGone(state)),
      // After a split, each side lists the other as failed.
      isShared: entries.some(
        (each) => each.state !== LEFT && !isFormer(each) && this.isPresent(each),
      ),
    }
  }

  private isPresent({ record }: PeerEntry): boolean {
    const known = this.node.engine.member(record.name.bytes)
    if (known === undefined || isGone(known.state)) return false
    return known.record.host === record.host && known.record.port === record.port
  }
}
