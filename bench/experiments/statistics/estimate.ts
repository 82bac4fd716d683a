import {
  CONFIDENCE,
  type Estimate,
  percentile,
} from '../../../packages/simulator/src/statistics/estimate.ts'
import { binomial, normalQuantile } from './distributions.ts'

/** A proportion with Wilson's interval, which also works near 0 and 1. */
export function proportionEstimate(hits: number, of: number, confidence = CONFIDENCE): Estimate {
  if (of === 0) return { value: Number.NaN, low: 0, high: 1, count: 0 }
  const z = normalQuantile((1 + confidence) / 2)
  const share = hits / of
  const middle = (share + (z * z) / (2 * of)) / (1 + (z * z) / of)
  const half =
    (z / (1 + (z * z) / of)) * Math.sqrt((share * (1 - share)) / of + (z * z) / (4 * of * of))
  return {
    value: share,
    low: hits === 0 ? 0 : middle - half,
    high: hits === of ? 1 : middle + half,
    count: of,
  }
}

/**
 * A percentile, with an interval that holds for any distribution. If the sample is too small to
 * bound one side, that side is unbounded.
 * @param share 0.5 for the median, 0.99 for the 99th percentile
 */
export function percentileEstimate(
  values: readonly number[],
  share: number,
  confidence = CONFIDENCE,
): Estimate {
  const sorted = Float64Array.from(values).sort()
  const count = sorted.length
  const tail = (1 - confidence) / 2
  // The number of values below the true percentile is binomially distributed. The r-th smallest
  // value is a wrong lower bound if that number is less than r. So take the highest rank at which
  // this risk is at most `tail`. The upper bound is found in the same way, from the other end.
  const lowRank = highestRank(count, (rank) => binomial(rank - 1, count, share) <= tail)
  const highRank =
    count + 1 - highestRank(count, (back) => 1 - binomial(count - back, count, share) <= tail)
  return {
    value: percentile(sorted, share),
    low: lowRank === 0 ? Number.NEGATIVE_INFINITY : (sorted[lowRank - 1] ?? Number.NaN),
    high: highRank > count ? Number.POSITIVE_INFINITY : (sorted[highRank - 1] ?? Number.NaN),
    count,
  }
}

/**
 * Returns the highest rank from 1 to `count` for which `fits` is true, or 0. This is a binary
 * search, so `fits` must also be true for all lower ranks.
 */
function highestRank(count: number, fits: (rank: number) => boolean): number {
  let low = 0
  let high = count
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if (fits(middle)) low = middle
    else high = middle - 1
  }
  return low
}
