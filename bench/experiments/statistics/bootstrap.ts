import { CONFIDENCE, type Estimate } from '../../../packages/simulator/src/statistics/estimate.ts'

const RESAMPLES = 2_000

/**
 * Estimates a figure that is not a plain mean, such as the ratio of two sums. The values are
 * resampled many times, and the figure is computed for each sample. The confidence interval is the
 * middle part of these results, by default 95 % of them (Efron's percentile method). The resampling
 * has a fixed seed, so the same values give the same interval.
 */
export function bootstrapEstimate<Value>(
  values: readonly Value[],
  figure: (values: readonly Value[]) => number,
  confidence = CONFIDENCE,
): Estimate {
  const draw = drawer(values.length)
  const figures = Float64Array.from({ length: RESAMPLES }, () =>
    figure(values.map((value) => values[draw()] ?? value)),
  ).sort()
  const at = (share: number) => figures[Math.round((RESAMPLES - 1) * share)] ?? Number.NaN
  const tail = (1 - confidence) / 2
  return { value: figure(values), low: at(tail), high: at(1 - tail), count: values.length }
}

/**
 * Returns a function that draws random integers from 0 to `below` - 1 (mulberry32). The seed is
 * fixed, so the sequence is always the same.
 */
function drawer(below: number): () => number {
  let state = 0x5eed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * below)
  }
}
