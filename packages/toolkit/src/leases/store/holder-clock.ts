import type { ClusterNode } from '../../node/node.ts'
import type { Clock } from '../../runtime/runtime.ts'

/**
 * Rounding and slewing can put the wall clock slightly ahead of the monotonic clock. So a forward
 * jump between two readings is ignored unless it is larger than this.
 */
const JUMP_MS = 250

/**
 * The clock by which a holder decides that its leases have ended. The monotonic clock stops while a
 * machine is suspended, so every forward jump of the wall clock by more than `JUMP_MS` is added to
 * it. Backward jumps are ignored.
 */
export class HolderClock {
  private readonly clock: Clock
  private leadMs: number
  private skippedMs = 0

  constructor({ clock }: Pick<ClusterNode, 'clock'>) {
    this.clock = clock
    this.leadMs = clock.wallNow() - clock.now()
  }

  now(): number {
    const now = this.clock.now()
    const leadMs = this.clock.wallNow() - now
    if (leadMs - this.leadMs > JUMP_MS) this.skippedMs += leadMs - this.leadMs
    this.leadMs = leadMs
    return now + this.skippedMs
  }
}
