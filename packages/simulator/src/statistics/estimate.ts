import { studentTQuantile } from './distributions.ts'

/** An estimate from a sample, with its confidence interval. */
export interface Estimate {
  readonly value: number
  readonly low: number
  readonly high: number
  /** How many independent values the estimate is based on. */
  readonly count: number
}

export const CONFIDENCE = 0.95

/**
 * Estimates the mean, with a confidence interval from Student's t. For a single value, the interval
 * is unbounded.
 */
export function meanEstimate(values: readonly number[], confidence = CONFIDENCE): Estimate {
  const count = values.length
  const value = mean(values)
  if (count < 2)
    return { value, low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY, count }
  const half =
    studentTQuantile((1 + confidence) / 2, count - 1) * (deviation(values) / Math.sqrt(count))
  return { value, low: value - half, high: value + half, count }
}

export function mean(values: ArrayLike<number>): number {
  let sum = 0
  for (let index = 0; index < values.length; index++) sum += values[index] ?? 0
  return sum / values.length
}

/** The estimated standard deviation of the population. */
function deviation(values: readonly number[]): number {
  const middle = mean(values)
  const squares = values.reduce((sum, value) => sum + (value - middle) ** 2, 0)
  return Math.sqrt(squares / (values.length - 1))
}

/** The interpolated percentile of ascending values (type 7 of Hyndman and Fan). */
export function percentile(sorted: ArrayLike<number>, share: number): number {
  const at = (sorted.length - 1) * share
  const below = sorted[Math.floor(at)] ?? Number.NaN
  const above = sorted[Math.ceil(at)] ?? Number.NaN
  return below + (above - below) * (at - Math.floor(at))
}
