import { within } from '../../common/timing.ts'
import { SEARCH_MS } from '../../runtime/member/messages.ts'
import type { Feature } from '../feature.ts'
import type { ClusterNode } from '../node.ts'

/** For this long after a member has left or failed, we assume that it may be restarting. */
const RECENT_MS = 600_000

/**
 * Before the last known process leaves, looks for another process that can take over its state. A
 * process may have restarted at a seed address, but it knows no members until a member contacts it
 * again. A process that has always been alone skips the search.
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
      // Also join the configured addresses, because only that kind of join tries the ports after a
      // host's default port. A process that PM2 has restarted listens on one of those ports.
      const round = within(clock, SEARCH_MS, membership.join(this.joinAddresses))
      void Promise.all([round, membership.join('search')]).then(() => (isOver = true))
      await leaving.until(() => isOver || this.successors.length > 0, deadline)
    }
    // Claims are only offered to a process whose state has arrived.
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
