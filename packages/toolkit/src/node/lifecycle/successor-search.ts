import { within } from '../../common/timing.ts'
import { SEARCH_MS } from '../../runtime/member/messages.ts'
import type { Feature } from '../feature.ts'
import type { ClusterNode } from '../node.ts'

/** For this long after a member has left or failed, we assume that it may be restarting. */
const RECENT_MS = 600_000

/**
 * Lets a leaving process that knows no other process look for one that can take over its state.
 * Such a process may exist: one that has restarted at a seed address knows no members until a
 * member contacts it again. The search is skipped unless a member has left or failed within
 * `RECENT_MS`.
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
      // Besides the search of known addresses, join the configured addresses, because only that
      // join also tries the ports after a host's default port. A process that PM2 has restarted
      // listens on one of those ports.
      const round = within(clock, SEARCH_MS, membership.join(this.joinAddresses))
      void Promise.all([round, membership.join('search')]).then(() => (isOver = true))
      await leaving.until(() => isOver || this.successors.length > 0, deadline)
    }
    // Wait until a successor's member state has arrived, because we cannot hand our claims to it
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
