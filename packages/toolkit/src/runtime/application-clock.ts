import { performance } from 'node:perf_hooks'
import { type Clock, systemClock } from '@hearsay/memberlist/internal'

/**
 * Returns the system clock, adjusted to jump ahead when a test advances fake timers, so that claims
 * and rate limits expire as the test expects. The clock never stops or goes backwards, and its
 * timers stay real.
 */
export function applicationClock(): Clock {
  let skippedMs = 0
  let last: { readonly source: unknown; readonly leadMs: number } | undefined
  const now = (): number => {
    const real = systemClock.now()
    // Read the global `performance` only under fake timers. It is a getter, and too slow to call
    // for every message.
    const source = 'clock' in globalThis.setTimeout ? globalThis.performance : performance
    if (source !== performance) {
      const leadMs = source.now() - real
      // The test may have advanced its fake clock faster than real time since our last call. Jump
      // ahead by the difference. A newly installed fake clock started at 0, so add its whole
      // reading.
      skippedMs += Math.max(0, leadMs - (last?.source === source ? last.leadMs : -real))
      last = { source, leadMs }
    }
    return real + skippedMs
  }
  return { ...systemClock, now }
}
