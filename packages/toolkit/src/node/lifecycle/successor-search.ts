import { within } from '../../common/timing.ts'
import { SEARCH_MS } from '../../runtime/member/messages.ts'
import type { Feature } from '../feature.ts'
import type { ClusterNode } from '../node.ts'

/** For this long after a member has departed, it may be about to restart. */
const RECENT_MS = 600_000

/**
 * Looks for a process that can take over, before the last one leaves. A restarted seed runs, but
 * knows nobody until somebody joins it again. A process that has always been alone does not look.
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
      // Only a round of discovery tries the further ports of a host, where PM2 restarts a process.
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

  /** The other members that are present and stay. */
  private get successors(): string[] {
    const { membership, self, view } = this.node
    const isPresent = (name: string): boolean => membership.get(name) !== undefined
    return view.successors().filter((name) => name !== self.name && isPresent(name))
  }
}
