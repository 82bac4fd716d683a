import { within } from '../../common/timing.ts'
import { SEARCH_MS } from '../../runtime/member/messages.ts'
import type { Feature } from '../feature.ts'
import type { ClusterNode } from '../node.ts'

/** For this long after a member has left or failed, we assume that it may be restarting. */
const RECENT_MS = 600_000

/**
 * Searches for a successor when a leaving process knows no other process that could take its state.
 *
 * For example, a seed has just restarted. It knows no members until one contacts it, so neither
 * process lists the other. The search runs only if a member has left or failed within `RECENT_MS`.
 */
export class SuccessorSearch implements Feature {
  private readonly node: ClusterNode
  private readonly joinAddresses: readonly string[]
  private departedAt = Number.NEGATIVE_INFINITY

  constructor(node: ClusterNode, joinAddresses: readonly string[]) {
    this.node = node
    this.joinAddresses = joinAddresses
    node.membership.absent.add(() => (this.departedAt = node.clock.now()))
  }

  async findSuccessor(deadline: number): Promise<void> {
    const { clock, leaving, membership, state } = this.node
    if (clock.now() >= this.departedAt + RECENT_MS) return
    if (this.successors.length === 0) {
      let isOver = false
      // A process that PM2 has restarted listens on one of the ports after the default port.
      // `join('search')` tries only known addresses and does not scan those ports, so also join the
      // configured addresses.
      const round = within(clock, SEARCH_MS, membership.join(this.joinAddresses))
      void Promise.all([round, membership.join('search')]).then(() => (isOver = true))
      await leaving.until(() => isOver || this.successors.length > 0, deadline)
    }
    // Wait until a successor's member state has arrived, because we cannot hand our state to it
    // before then.
    const isKnown = (name: string): boolean => state.instanceOf(name) !== undefined
    await leaving.until(
      () => this.successors.length === 0 || this.successors.some(isKnown),
      deadline,
    )
  }

  /** The other members that are present and not leaving. */
  private get successors(): string[] {
    const { membership, self, view } = this.node
    const isPresent = (name: string): boolean => membership.get(name) !== undefined
    return view.successors().filter((name) => name !== self.name && isPresent(name))
  }
}
