import { WaitBudget } from '../../node/load/wait-budget.ts'
import type { ClusterNode } from '../../node/node.ts'

/**
 * The memory that the adapted library holds for each waiting call: its stack frames and the
 * message. hearsay's own promises are counted separately.
 */
const HOST_BYTES = 2_048

/**
 * Slows down a fast sender by making each call wait until its message is sent. Waiting calls use
 * memory, so calls stop waiting when the memory budget is full.
 */
export class BackPressure {
  private readonly waits: WaitBudget

  constructor(node: ClusterNode) {
    this.waits = new WaitBudget(node)
  }

  /**
   * Waits until the message is sent. If the budget is full of waiting calls, the application is
   * evidently not awaiting them, so this returns at once.
   */
  async wait(sent: Promise<unknown> | false): Promise<void> {
    const wait = this.waits.begin('adapters', HOST_BYTES)
    if (wait === undefined) return
    await sent
    wait.end()
  }
}
