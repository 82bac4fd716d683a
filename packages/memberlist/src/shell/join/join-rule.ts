import { isGone, LEFT, type PeerEntry } from '../../core/index.ts'
import { MemberlistError } from '../../errors.ts'
import { endpointText } from '../../transport/address.ts'
import type { Endpoint } from '../../transport/transport.ts'
import type { Member } from '../member.ts'
import type { MemberlistNode } from '../node.ts'
import type { Target } from './join.ts'
import type { Seeds } from './seeds.ts'

export type FormerMember = Pick<Member, 'name' | 'host' | 'port'>

/** How long the member whose data we have gets to show that it still runs. */
const ORIGINAL_ANSWER_MS = 2_000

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
 *   a saved address      As a member's, but the cluster may have grown while we were down, so one
 *                        member that we have known is enough. A restart may also have changed all
 *                        addresses or names. Unless a join address leads to the cluster, a known name
 *                        is therefore enough, and so is having a new name ourselves.
 *
 * If the member that saved the addresses still runs, we are a copy of it, and join none of them.
 */
export class JoinRule {
  /** It stays true when the original stops. */
  private isCopy = false
  private readonly node: MemberlistNode
  private readonly seeds: Seeds

  constructor(node: MemberlistNode, seeds: Seeds) {
    this.node = node
    this.seeds = seeds
  }

  /** Whether `allows` would refuse only a member that is leaving, so that its exchange can be saved. */
  trusts(target: Target): boolean {
    if (this.seeds.isOnlySaved(target) || this.seeds.isDismissed(target.resolved)) return false
    return this.trustsJoinAddresses || this.seeds.at(target.resolved)?.former === undefined
  }

  /** Whether this is an address of the original's cluster, and we are a copy. */
  ignores(target: Target): boolean {
    return this.isCopy && this.seeds.isOnlySaved(target)
  }

  /**
   * For a join address or a saved one.
   * @param joinsEnded resolves when the join addresses have had their chance
   * @throws MemberlistError ERR_ADDRESS if another cluster is there or the member has left for good,
   * and as `Exchanges.pushPull`
   */
  async allows(target: Target, signal: AbortSignal, joinsEnded?: () => unknown): Promise<boolean> {
    const { seeds } = this
    const to = target.resolved
    const former = seeds.at(to)?.former
    const isSaved = seeds.isOnlySaved(target)
    if (former === undefined && !isSaved) return true
    if (this.ignores(target)) return false
    if (seeds.isDismissed(to)) throw leftForGood(to, former)
    const { entries, formerState, present, isShared } = await this.read(to, former, signal)
    seeds.answered(to)
    if (isSaved && !isShared) await this.lookForOriginal(present, signal)
    if (this.ignores(target)) return false
    // It has left, and is not shut down yet.
    if (formerState === LEFT) return false
    if (isShared || formerState !== undefined) return true
    if (isSaved) {
      const saved = entries.map(({ record }) => seeds.savedAt(record.name.text, record))
      if (saved.includes('same address')) return true
      await joinsEnded?.()
      const isRenamed = seeds.savedBy.name !== this.node.engine.self.record.name.text
      const mayHaveChanged = isRenamed || saved.includes('other address')
      if (!mayHaveChanged || seeds.hasListedMember) throw this.refuse(to, former ?? target.name)
    }
    // Seeds that were re-created under new names know only each other.
    const areSeeds = present.length <= 1 || present.every(({ record }) => seeds.at(record))
    if (former === undefined || this.trustsJoinAddresses || areSeeds) return true
    throw this.refuse(to, former)
  }

  /** @throws MemberlistError as `Exchanges.pushPull` */
  async allowsAddressOf(member: FormerMember, signal: AbortSignal): Promise<boolean> {
    const { formerState, present, isShared } = await this.read(member, member.name, signal)
    if (formerState === LEFT) return false
    const wasOurs = (entry: PeerEntry): boolean =>
      this.isPresent(entry) || this.seeds.departedFrom(entry.record) === entry.record.name.text
    return isShared || (formerState !== undefined && present.every(wasOurs))
  }

  /** A member that is alone joins as it did at its start. With a label, only that label answers. */
  private get trustsJoinAddresses(): boolean {
    return !this.node.engine.hasCompany || this.node.prepared.security.label.length > 0
  }

  /** A table lists a killed member as alive for some seconds, so only its own answer counts. */
  private async lookForOriginal(present: PeerEntry[], signal: AbortSignal): Promise<void> {
    const { engine, exchanges } = this.node
    const self = engine.self.record
    const { name, onCopy } = this.seeds.savedBy
    const original = present.find(({ record }) => record.name.text === name)?.record
    // Default names contain the port, so the members of one machine may swap them at a restart.
    if (original === undefined || this.seeds.savedAt(self.name.text, self) !== undefined) return
    const isThere = ({ host, port }: Endpoint): boolean =>
      host === original.host && port === original.port
    if (isThere(self)) return
    if (!(await exchanges.ping(original, engine.streamPingFor(original), ORIGINAL_ANSWER_MS)))
      return
    if (name === self.name.text) {
      // The answer was our own if the address that we used to advertise still leads here.
      const table = await exchanges.membersAt(original, signal)
      if (!table.some(({ record }) => record.name.text === name && isThere(record))) return
    }
    if (!this.isCopy) onCopy?.(`${name} at ${endpointText(original.host, original.port)}`)
    this.isCopy = true
  }

  private refuse(to: Endpoint, former: string | undefined): MemberlistError {
    this.seeds.giveUp(to)
    const address = endpointText(to.host, to.port)
    const text =
      `The address ${address} was ${former}'s, and now belongs to a cluster that shares no ` +
      'member with this one. It was not joined. If the two should be one, join it explicitly, and ' +
      'give all members the same label.'
    this.node.warnings.warn('exchange-failed', text, to.host, to.port)
    return new MemberlistError('ERR_ADDRESS', text, { data: { address } })
  }

  private async read(to: Endpoint, former: string | undefined, signal: AbortSignal) {
    const entries = await this.node.exchanges.membersAt(to, signal)
    const isFormer = ({ record }: PeerEntry): boolean => record.name.text === former
    return {
      entries,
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

function leftForGood({ host, port }: Endpoint, former: string | undefined): MemberlistError {
  const address = endpointText(host, port)
  const text = `${former} at ${address} has left the Serf cluster, so it is not joined again. To bring it back, join it explicitly.`
  return new MemberlistError('ERR_ADDRESS', text, { data: { address } })
}
