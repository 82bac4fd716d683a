import { durationText } from '@hearsay/input/duration'
import { Refusal } from './refusal.ts'

const units: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
}

/**
 * Returns a parser for durations such as `250ms`, `1.5s`, `2m`, `1h` or `7d`. It rejects a number
 * without a unit, because 60 could mean a minute or 60 ms.
 */
export function readDuration(minMs: number, maxMs: number): (text: string) => number {
  const takes = `a time from ${durationText(minMs)} to ${durationText(maxMs)}, such as 500ms, 10s or 2m`
  return (text) => {
    if (/^\d+(\.\d+)?$/.test(text)) throw new Refusal(withUnit(text))
    const [, amount, unit = ''] = /^(\d+(?:\.\d+)?)(ms|s|m|h|d)$/.exec(text) ?? []
    const value = Math.round(Number(amount) * (units[unit] ?? 1))
    if (amount === undefined || value < minMs || value > maxMs) throw new Refusal(takes)
    return value
  }
}

export function withUnit(number: string): string {
  return `a time with its unit: write ${number}s for seconds or ${number}ms for milliseconds`
}
