import { every } from '../../common/timing.ts'
import { STUCK_MS } from '../../runtime/member/messages.ts'
import type { CancelTimer, Clock } from '../../runtime/runtime.ts'

const INTERVAL_MS = 250

/** Measures how long the application's thread was blocked. */
export class Lag {
  /** Called when this thread resumes after being stuck, and again when `isStuck` becomes false. */
  changed: () => void = () => undefined
  readonly end: CancelTimer
  private readonly clock: Clock
  private tickedAt: number
  private lastMs = 0

  /** @param blocked called for each delay that is too long to be timer inaccuracy */
  constructor(clock: Clock, blocked?: (durationMs: number) => void) {
    this.clock = clock
    this.tickedAt = clock.now()
    const cancel = every(clock, INTERVAL_MS, () => {
      const wasStuck = this.lastMs > STUCK_MS
      this.lastMs = this.lateMs()
      this.tickedAt = clock.now()
      if (this.lastMs > INTERVAL_MS) blocked?.(this.lastMs)
      if (wasStuck || this.lastMs > STUCK_MS) this.changed()
    })
    this.end = () => {
      cancel()
      this.tickedAt = Number.POSITIVE_INFINITY
    }
  }

  /**
   * The current or most recent event loop lag. It includes a block as soon as the block has ended,
   * even before the measuring timer has fired.
   */
  get ms(): number {
    return Math.max(this.lastMs, this.lateMs())
  }

  /**
   * Whether this thread was just blocked for longer than `STUCK_MS`. During such a block, the
   * gossip worker thread (if there is one) tells the peers that this process is stuck.
   */
  get isStuck(): boolean {
    return this.ms > STUCK_MS
  }

  private lateMs(): number {
    return Math.max(0, Math.round(this.clock.now() - this.tickedAt - INTERVAL_MS))
  }
}
