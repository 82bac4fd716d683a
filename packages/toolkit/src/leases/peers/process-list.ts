import { endpointText } from '@hearsay/memberlist/internal'
import { UNSURE } from '../../node/members/view.ts'
import type { ClusterNode } from '../../node/node.ts'
import { StoreUse } from '../../runtime/member/messages.ts'
import type { Peer, Status } from './machine/host.ts'
import type { SideReport } from './machine/messages.ts'
import { isSideReport } from './machine/validate.ts'
import { instanceOf, MERGED, nameOf, processId, SIDE, STAYS, UNKNOWN_INSTANCE } from './protocol.ts'

/** A process's announcements from just before gossip reported it as failed. */
interface LastKnown {
  readonly peer: Peer
  readonly merged: number | undefined
  readonly hasClaims: boolean
}

interface List {
  /**
   * The value of `view.joined` from which the list was built. The view replaces that array on
   * every change, so comparing it shows whether the list is out of date.
   */
  readonly joined: unknown
  readonly peers: readonly Peer[]
}

/**
 * Lists the cluster's processes and their status for the vote on claims and leases, based on
 * gossip, the links and the member state.
 *
 * Gossip may report a failure early and then take it back. While a failure is provisional in that
 * way, the process stays in this list as unreachable. Otherwise a false report could make the
 * remaining processes believe that they may continue without a majority.
 */
export class ProcessList {
  private readonly node: ClusterNode
  /**
   * The processes that gossip has reported as failed, but that may still refute the report, by
   * name.
   */
  private readonly provisional = new Map<string, LastKnown>()
  private readonly suspected = new Set<string>()
  /** The members' valid `SIDE` entries, so that each is checked only once. */
  private readonly reports = new Map<string, SideReport>()
  private cached: List | undefined

  constructor(node: ClusterNode) {
    const { suspected, reports } = this
    this.node = node
    node.membership.suspicions.add((name, isSuspected) =>
      isSuspected ? suspected.add(name) : suspected.delete(name),
    )
    node.membership.present.add(({ name }) => suspected.delete(name))
    node.membership.absent.add((name) => suspected.delete(name))
    node.state.watch(SIDE, isSideReport, (name, _id, report) =>
      report === undefined ? reports.delete(name) : reports.set(name, report),
    )
  }

  /**
   * The processes that take part in the vote, including this one. A member whose state has not
   * arrived yet is included too, because it may turn out to take part.
   */
  get peers(): readonly Peer[] {
    const { joined } = this.node.view
    if (this.cached?.joined !== joined) this.cached = { joined, peers: this.list() }
    return this.cached.peers
  }

  /** Discards the cached list. Call this after a change that the node's view does not reflect. */
  invalidate(): void {
    this.cached = undefined
  }

  /**
   * Keeps a process in the list while it may still refute a report of its failure. Call this before
   * its member state is removed.
   */
  beginProvisionalFailure(name: string): void {
    const peer = this.peers.find(({ id }) => nameOf(id) === name)
    if (peer === undefined) return
    const { id } = peer
    this.provisional.set(name, { peer, merged: this.mergedInto(id), hasClaims: this.hasClaims(id) })
  }

  endProvisionalFailure(name: string): void {
    this.provisional.delete(name)
  }

  /** The status of another process. It is `absent` if a restarted process now has its name. */
  statusOf(id: string): Status {
    const { node } = this
    const name = nameOf(id)
    const instanceId = node.state.instanceOf(name)
    if (instanceId !== undefined && !id.endsWith(instanceId)) return 'absent'
    if (node.membership.get(name) === undefined) {
      const former = this.provisional.get(name)?.peer.id
      const mayRun = former === id || (former && instanceOf(former) === UNKNOWN_INSTANCE)
      return mayRun ? 'unreachable' : 'absent'
    }
    if (node.membership.isStuck(name)) return 'stuck'
    const isKnown = instanceId !== undefined || instanceOf(id) !== UNKNOWN_INSTANCE
    return isKnown && node.canReach(name) ? 'up' : 'unreachable'
  }

  isSuspected(id: string): boolean {
    return this.suspected.has(nameOf(id))
  }

  reportOf(id: string): SideReport | undefined {
    const name = nameOf(id)
    return this.node.state.instanceOf(name) === instanceOf(id) ? this.reports.get(name) : undefined
  }

  hasClaims(id: string): boolean {
    const member = this.node.membership.peers.find(({ name }) => name === nameOf(id))
    if (member !== undefined) return member.storeUse === StoreUse.peersWithClaims
    return this.provisional.get(nameOf(id))?.hasClaims === true
  }

  mergedInto(id: string): number | undefined {
    const name = nameOf(id)
    const lineage = this.node.state.get(name, MERGED) ?? this.provisional.get(name)?.merged
    return typeof lineage === 'number' ? lineage : undefined
  }

  private list(): Peer[] {
    const { view, state, membership, self } = this.node
    const joined = new Map(view.joined.map((each) => [each.name, each]))
    const others = membership.peers.map(({ name }) => name).sort()
    const names = [...new Set([...joined.keys(), ...others, self.name])]
    // Agents have links and a member state too, but take no part in the vote.
    const isListed = (name: string): boolean => !view.isAgent(name) && !this.provisional.has(name)
    const listed = names.filter(isListed).map((name) => ({
      id: processId(name, state.instanceOf(name) ?? UNKNOWN_INSTANCE),
      host: membership.get(name)?.host ?? '',
      address: endpointText(membership.get(name)?.host ?? '', membership.get(name)?.port ?? 0),
      isReady: joined.has(name) && state.get(name, UNSURE) === undefined,
      isLeaving:
        (joined.get(name) ?? view.statusOf(name))?.isLeaving === true && !state.get(name, STAYS),
    }))
    const failing = Array.from(this.provisional.values(), ({ peer }) => peer)
    return [...listed, ...failing]
  }
}
