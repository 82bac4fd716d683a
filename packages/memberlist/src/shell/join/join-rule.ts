import { isGone, LEFT, type PeerEntry } from '../../core/index.ts'
import { MemberlistError } from '../../errors.ts'
import { endpointText } from '../../transport/address.ts'
import type { Endpoint } from '../../transport/transport.ts'
import type { Member } from '../member.ts'
import type { MemberlistNode } from '../node.ts'
import type { Target } from './join.ts'
import type { Seeds } from './seeds.ts'

export type FormerMember = Pick<Member, 'name' | 'host' | 'port'>

/** How long `lookForOriginal` waits for the reply to its ping. */
const ORIGINAL_ANSWER_MS = 2_000

/**
 * Decides whether this member may join an address that the application has not just asked for.
 * A join merges two clusters and their data permanently, and addresses get reused. So if a known
 * member used to be at the address, we first fetch the member list of the process that answers
 * there now. Neither side merges anything from that exchange.
 *
 * We do not join if the list shows that this former member has left. Otherwise we join if the list
 * contains us or another of our current members. If it does not, the kind of address decides:
 *
 * - A join address. The user says that the cluster is there, so we refuse only if two unrelated
 *   clusters would merge. We join if either side is alone, or if we have a label. We also join if
 *   the list has the former member's name, or if its live members are all at join addresses.
 * - A former member's address. We join only if we have known every live member in the list, under
 *   the same name and at the same address. A label is not enough, since two deployments of one
 *   application share it.
 * - An address saved before our restart. The cluster may have grown since, so one saved member at
 *   its old address is enough. A restart may also have changed all addresses or all names. So we
 *   also accept a saved name at a new address, or any list if our own name has changed. These two
 *   exceptions do not apply if a join address already leads to a live member.
 *
 * If the member that saved the addresses (the original) is still running, this process was started
 * from a copy of its data, and joins none of the saved addresses.
 */
export class JoinRule {
  /** Whether this process started from a copy of a running member's data. It is never reset. */
  private isCopy = false
  private readonly node: MemberlistNode
  private readonly seeds: Seeds

  constructor(node: MemberlistNode, seeds: Seeds) {
    this.node = node
    this.seeds = seeds
  }

  /**
   * Whether we may join this target without calling `allows`, which can cost an extra exchange.
   * `allows` would accept such a target anyway, unless the member there has left and is still
   * running.
   */
  trusts(target: Target): boolean {
    if (this.seeds.isOnlySaved(target) || this.seeds.isDismissed(target.resolved)) return false
    return this.trustsJoinAddresses || this.seeds.at(target.resolved)?.former === undefined
  }

  /**
   * Whether to skip the target, because its address comes only from saved data, and that data was
   * copied from another member that is still running.
   */
  ignores(target: Target): boolean {
    return this.isCopy && this.seeds.isOnlySaved(target)
  }

  /**
   * Decides whether to join a target that comes from a join address, or from the addresses saved
   * before a restart.
   * @param joinsEnded resolves when the attempts on the join addresses have ended or timed out
   * @throws MemberlistError ERR_ADDRESS if another cluster is there or the member has left for
   * good, and the errors of `Exchanges.pushPull`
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
    // Do not join the former member if it has left and its process has merely not shut down yet.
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
    // The members at our join addresses (the seeds) may have been re-created under new names, so
    // that we know none of them. Allow the join if the peer is alone, or if all its live members
    // are at seed addresses.
    const areSeeds = present.length <= 1 || present.every(({ record }) => seeds.at(record))
    if (former === undefined || this.trustsJoinAddresses || areSeeds) return true
    throw this.refuse(to, former)
  }

  /**
   * Decides whether to join the process that now answers at a former member's address.
   * @throws MemberlistError the errors of `Exchanges.pushPull`
   */
  async allowsAddressOf(member: FormerMember, signal: AbortSignal): Promise<boolean> {
    const { formerState, present, isShared } = await this.read(member, member.name, signal)
    if (formerState === LEFT) return false
    const wasOurs = (entry: PeerEntry): boolean =>
      this.isPresent(entry) || this.seeds.departedFrom(entry.record) === entry.record.name.text
    return isShared || (formerState !== undefined && present.every(wasOurs))
  }

  /**
   * Whether to join whichever cluster now answers at a join address. If this member is alone, that
   * is no riskier than its first join. If it has a label, only members with the same label answer.
   */
  private get trustsJoinAddresses(): boolean {
    return !this.node.engine.hasLivePeers || this.node.prepared.security.label.length > 0
  }

  /**
   * Sets `isCopy` if the member that saved our list of peer addresses is still running, which means
   * that this process was started from a copy of its data. A killed member stays listed as alive
   * for some seconds, so only its answer to a ping counts.
   */
  private async lookForOriginal(present: PeerEntry[], signal: AbortSignal): Promise<void> {
    const { engine, exchanges } = this.node
    const self = engine.self.record
    const { name, onCopy } = this.seeds.savedBy
    const original = present.find(({ record }) => record.name.text === name)?.record
    // Default names contain the port, so the members of one machine can swap names when they
    // restart. Another process then runs under our old name, which would look as if our data had
    // been copied. We recognise a swap because our new name belonged to one of the saved peers.
    if (original === undefined || this.seeds.savedAt(self.name.text, self) !== undefined) return
    const isThere = ({ host, port }: Endpoint): boolean =>
      host === original.host && port === original.port
    if (isThere(self)) return
    if (!(await exchanges.ping(original, engine.streamPingFor(original), ORIGINAL_ANSWER_MS)))
      return
    if (name === self.name.text) {
      // We may have pinged ourselves, if our previous address still leads to this process. To find
      // out, fetch the member list from that address. Another process would list our name at that
      // address, whereas we list it at our current one.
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
      // Whether the peer's list has one of our current members, other than the former member at
      // this address. Entries marked as failed are included, because after a partition each half
      // lists the other as failed.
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
