import { WaitBudget } from '../../node/load/wait-budget.ts'
import type { ClusterNode } from '../../node/node.ts'

/** What a host keeps for a call that waits, beside hearsay's own promises: its frames and the message. */
const HOST_BYTES = 2_048

/** Lets the callers of hosts wait until their messages are sent, as many as fit into the budget. */
export class BackPressure {
  private readonly waits: WaitBudget

  constructor(node: ClusterNode) {
    this.waits = new WaitBudget(node)
  }

  /** So many waiting calls mean that nobody awaits them. Then further ones do not wait. */
  async wait(sent: Promise<unknown> | false): Promise<void> {
    const wait = this.waits.begin('adapters', HOST_BYTES)
    if (wait === undefined) return
    await sent
    wait.end()
  }
}
