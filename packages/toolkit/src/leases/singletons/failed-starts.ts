import type { Clock } from '../../runtime/runtime.ts'

const SHORTEST_RECOVERY_MS = 30_000
const LONGEST_RECOVERY_MS = 300_000

/**
 * Counts how many consecutive starts of a singleton have thrown. The count resets when the function
 * returns, when the run is aborted, or when a start has kept running for long enough.
 *
 * A start can fail late, for example when a connection times out. So "long enough" means twice as
 * long as the last failed start ran, but at least 30 s and at most 5 minutes.
 */
export class FailedStarts {
  private readonly clock: Clock
  private inARow = 0
  private startedAt: number | undefined
  private recoveryMs = SHORTEST_RECOVERY_MS

  constructor(clock: Clock) {
    this.clock = clock
  }

  get count(): number {
    return this.runningMs > this.recoveryMs ? 0 : this.inARow
  }

  started(): void {
    this.startedAt = this.clock.now()
  }

  threw(): void {
    this.inARow = this.count + 1
    const twiceMs = Math.max(SHORTEST_RECOVERY_MS, 2 * this.runningMs)
    this.recoveryMs = Math.min(twiceMs, LONGEST_RECOVERY_MS)
    this.startedAt = undefined
  }

  reset(): void {
    this.inARow = 0
    this.startedAt = undefined
  }

  private get runningMs(): number {
    return this.startedAt === undefined ? 0 : this.clock.now() - this.startedAt
  }
}
