import { incompleteBeta } from './beta.ts'

/** The probability that Student's t is at most t, for these degrees of freedom. */
export function studentT(t: number, freedom: number): number {
  const tail = incompleteBeta(freedom / (freedom + t * t), freedom / 2, 0.5) / 2
  return t > 0 ? 1 - tail : tail
}

/** The quantile of Student's t, for 0.5 < p < 1. */
export function studentTQuantile(p: number, freedom: number): number {
  return solve((t) => studentT(t, freedom), p, 0, 1)
}

/** Finds the x at which an increasing function reaches the target, by bisection. */
function solve(growing: (x: number) => number, target: number, low: number, high: number): number {
  while (growing(high) < target && high < 1e12) high *= 2
  for (let step = 0; step < 200 && high - low > 1e-13 * Math.max(1, high); step++) {
    const middle = (low + high) / 2
    if (growing(middle) < target) low = middle
    else high = middle
  }
  return (low + high) / 2
}
