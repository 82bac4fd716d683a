import { list, text } from '../../common/shapes.ts'
import { every } from '../../common/timing.ts'
import { isVisitor } from '../../common/visitors.ts'
import type { CancelTimer } from '../../runtime/runtime.ts'
import type { Feature } from '../feature.ts'
import { type HealthReason, listNames } from '../health.ts'
import type { ClusterNode } from '../node.ts'
import type { MemberStatus } from './view.ts'

const STATUS_REQUEST = 'hearsay:standing'
const INTERVAL_MS = 500
/** How many members we ask about the members that we cannot reach. */
const WITNESSES = 3

/**
 * Keeps all processes in agreement about which of them are the oldest, even when some links are
 * down. Suppose that gossip lists B as alive, but we cannot reach B by link. We then ask other
 * members for B's position in the order of joining, and whether B is leaving.
 */
export class Reachability implements Feature {
  private readonly node: ClusterNode
  private cancel: CancelTimer | undefined

  constructor(node: ClusterNode) {
    this.node = node
    node.requests.handle(STATUS_REQUEST, list(text), (names) =>
      names.map((name) => (node.canReach(name) && node.view.statusOf(name)) || null),
    )
  }

  start(): void {
    this.cancel = every(this.node.clock, INTERVAL_MS, () => this.askWitnesses())
  }

  reasons(): HealthReason[] {
    const { node } = this
    const peers = node.membership.peers.filter(({ name }) => !isVisitor(name))
    const causes = peers.flatMap(({ name }) => node.localFailure(name) ?? [])
    if (causes.length > 0) return [{ code: 'link-unreachable', message: causes[0] }]
    const lost = peers
      .filter(({ name, isStuck }) => !isStuck && node.isLost(name))
      .map(({ name, host, linkPort }) => `${name} (${host}, TCP port ${linkPort})`)
    if (lost.length === 0) return []
    const message =
      `No link gets through to ${listNames(lost)}. Unless that process has just crashed, open its ` +
      'link port in the firewall, or correct its HEARSAY_ADVERTISE or HEARSAY_ADVERTISE_LINK_PORT.'
    return [{ code: 'link-unreachable', message }]
  }

  stop(): void {
    this.cancel?.()
  }

  private askWitnesses(): void {
    const { node } = this
    const silent: string[] = []
    const witnesses: string[] = []
    for (const { name, isStuck } of node.membership.peers) {
      if (this.isSilent(name)) silent.push(name)
      else if (!isStuck) witnesses.push(name)
    }
    if (silent.length === 0) return
    for (let asked = 0; asked < WITNESSES && witnesses.length > 0; asked++) {
      const [witness] = witnesses.splice(Math.floor(node.random() * witnesses.length), 1)
      void this.ask(witness, silent)
    }
  }

  private isSilent(name: string): boolean {
    return !this.node.canReach(name) || this.node.state.instanceOf(name) === undefined
  }

  private async ask(witness: string, names: readonly string[]): Promise<void> {
    const { requests, membership, view } = this.node
    const answer = await requests.request(witness, STATUS_REQUEST, names).catch(() => undefined)
    if (!Array.isArray(answer)) return
    for (const [index, name] of names.entries()) {
      const { rank, isLeaving } = (answer[index] ?? {}) as Partial<MemberStatus>
      if (typeof isLeaving !== 'boolean' || membership.get(name) === undefined) continue
      if (this.isSilent(name))
        view.relay(name, { rank: typeof rank === 'number' ? rank : undefined, isLeaving })
    }
  }
}
