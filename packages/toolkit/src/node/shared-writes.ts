import { listNames } from './health.ts'
import type { ClusterNode } from './node.ts'

/** The writes of this process to what all processes keep a copy of. */
export interface WriteBarrier {
  /** Grows with each write. */
  readonly mark: number
  /** Resolves with the members that confirmed nothing for `patienceMs`, once the others have all. */
  wait(mark: number, patienceMs: number): Promise<readonly string[]>
}

const PATIENCE_MS = 2_000
const WARNING_INTERVAL_MS = 60_000

/** Lets leases wait for the writes to maps, although neither feature knows the other. */
export class SharedWrites {
  barrier: WriteBarrier | undefined
  private readonly node: ClusterNode
  private nextWarningAt = Number.NEGATIVE_INFINITY

  constructor(node: ClusterNode) {
    this.node = node
  }

  get mark(): number {
    return this.barrier?.mark ?? 0
  }

  /** Resolves when every member has the writes after the mark, or has been given up on. */
  async passOn(mark: number): Promise<void> {
    const { clock, logger } = this.node
    const lacking = (await this.barrier?.wait(mark, PATIENCE_MS)) ?? []
    if (lacking.length === 0 || clock.now() < this.nextWarningAt) return
    this.nextWarningAt = clock.now() + WARNING_INTERVAL_MS
    logger.warn(
      `A lock, singleton or object is released although ${listNames(lacking)} did not confirm its writes to maps within ${PATIENCE_MS} ms. ` +
        'The next holder may read older values there. Check the network.',
    )
  }
}
