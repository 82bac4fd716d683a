import { incompleteBeta } from '../../../packages/simulator/src/statistics/beta.ts'
import { studentTQuantile } from '../../../packages/simulator/src/statistics/distributions.ts'

/**
 * Above this many degrees of freedom, Student's t and the normal distribution agree to seven
 * digits.
 */
const NEARLY_NORMAL = 1e7

/** The quantile of the standard normal distribution, for 0.5 < p < 1. */
export function normalQuantile(p: number): number {
  return studentTQuantile(p, NEARLY_NORMAL)
}

/** The probability of at most `hits` successes in `of` tries, each with probability `p`. */
export function binomial(hits: number, of: number, p: number): number {
  if (hits < 0) return 0
  return hits >= of ? 1 : incompleteBeta(1 - p, of - hits, hits + 1)
}
