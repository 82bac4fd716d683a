import { readFileSync } from 'node:fs'

/**
 * Starts to measure how busy the machine is. The returned function gives the share of the time in
 * which something waited for a processor, or NaN where Linux does not report that.
 */
export function measurePressure(): () => number {
  const [startedAt, before] = [performance.now(), stalledMs()]
  return () => (stalledMs() - before) / (performance.now() - startedAt)
}

function stalledMs(): number {
  try {
    return Number(/total=(\d+)/.exec(readFileSync('/proc/pressure/cpu', 'utf8'))?.[1]) / 1_000
  } catch {
    return Number.NaN
  }
}
