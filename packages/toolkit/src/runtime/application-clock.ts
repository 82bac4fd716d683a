import { performance } from 'node:perf_hooks'
import { type Clock, systemClock } from '@hearsay/memberlist/internal'

/**
 * The machine's clock, which also jumps ahead when a test advances fake timers, so that claims and
 * limits expire as the test expects. It never stands still or goes back, and its timers stay real.
 */
export function applicationClock(): Clock {
  let skippedMs = 0
  let last: { readonly source: unknown; readonly leadMs: number } | undefined
  const now = (): number => {
    const real = systemClock.now()
    // The global `performance` is a getter, which is too slow to call for every message.
    const source = 'clock' in globalThis.setTimeout ? globalThis.performance : performance
    if (source !== performance) {
      const leadMs = source.now() - real
      // A fake clock starts at 0 when it is installed.
      skippedMs += Math.max(0, leadMs - (last?.source === source ? last.leadMs : -real))
      last = { source, leadMs }
    }
    return real + skippedMs
  }
  return { ...systemClock, now }
}
