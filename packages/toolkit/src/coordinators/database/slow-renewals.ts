import { WarningInterval } from '../../common/warning-interval.ts'
import { renewalTimeoutMs } from '../../leases/store/attempt.ts'
import type { Clock } from '../../runtime/runtime.ts'

const SLOW_IN_A_ROW = 3
const WARNING_INTERVAL_MS = 600_000
/**
 * A renewal is slow if a chain of this many timers fires before the reply arrives. We count timers
 * instead of reading the clock, so that a blocked event loop is not mistaken for a slow database.
 * However long the block lasts, it adds at most one tick.
 */
const TICKS = 8

interface Parts {
  readonly clock: Clock
  readonly engine: string
  readonly leaseMs: number
  /**
   * Advice for the warning, in whole sentences: what an operator should check first on this
   * database.
   */
  readonly advice?: string | undefined
  warn(text: string): void
}

/** Warns while renewals still succeed, but keep taking more than half of their timeout. */
export class SlowRenewals {
  private readonly parts: Parts
  private readonly timeoutMs: number
  private inARow = 0
  private readonly warnings = new WarningInterval(WARNING_INTERVAL_MS)

  constructor(parts: Parts) {
    this.parts = parts
    this.timeoutMs = renewalTimeoutMs(parts.leaseMs)
  }

  /**
   * Times a renewal. A failed renewal counts as neither slow nor fast, because the circuit breaker
   * reports it.
   */
  async watch(renewal: Promise<boolean[]>): Promise<boolean[]> {
    const { clock } = this.parts
    const tickMs = Math.ceil(this.timeoutMs / 2 / TICKS)
    let ticks = 0
    const tick = (): void => {
      if (++ticks < TICKS) cancel = clock.after(tickMs, tick)
    }
    let cancel = clock.after(tickMs, tick)
    const results = await renewal.finally(() => cancel())
    this.inARow = ticks === TICKS ? this.inARow + 1 : 0
    if (this.inARow >= SLOW_IN_A_ROW) this.warn(results.length)
    return results
  }

  private warn(leases: number): void {
    const { parts, timeoutMs } = this
    const { clock, engine, advice = "Check the server's load and the network." } = parts
    if (!this.warnings.admit(clock.now())) return
    parts.warn(
      `${engine} keeps taking over ${Math.round(timeoutMs / 2)} ms to renew this process's leases (${leases} now). At ${Math.round(timeoutMs)} ms, the process loses its locks, singletons and objects. ${advice} To renew less, raise \`leaseMs\` or lower the objects' \`idleMs\`.`,
    )
  }
}
