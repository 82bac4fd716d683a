import type { ClusterNode } from '../../node/node.ts'
import type { Clock } from '../../runtime/runtime.ts'

/** Smaller differences between the two clocks are rounding, or the slewing of the wall clock. */
const JUMP_MS = 250

/**
 * The time by which a holder's leases end. The monotonic clock stands still while a machine is
 * suspended, so each forward jump of the wall clock is added. A jump back is ignored.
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
