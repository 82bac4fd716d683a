import { WaitBudget } from '../../node/load/wait-budget.ts'
import type { ClusterNode } from '../../node/node.ts'

/**
 * The memory that the adapted library holds for each waiting call: its stack frames and the
 * message. hearsay's own promises are counted separately.
 */
const HOST_BYTES = 2_048

/**
 * Slows down a fast sender by making each call wait until its message is sent. Waiting calls use
 * memory, so a call does not wait if the memory budget has no room for it.
 */
export class BackPressure {
  private readonly waits: WaitBudget

  constructor(node: ClusterNode) {
    this.waits = new WaitBudget(node)
  }

  /**
   * Waits until the message is sent. Returns at once if the memory budget has no room for another
   * waiting call. That can happen when the application sends without awaiting its calls.
   */
  async wait(sent: Promise<unknown> | false): Promise<void> {
    const wait = this.waits.begin('adapters', HOST_BYTES)
    if (wait === undefined) return
    await sent
    wait.end()
  }
}
