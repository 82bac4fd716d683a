import type { Delay } from './conditions.ts'
import type { Generator } from './generator.ts'

/** The maximum delay that `drawDelay` returns, even if the distribution has a long tail. */
const LONGEST_DELAY_MS = 10_000

/** A random delay with this distribution, in ms. */
export function drawDelay(delay: Delay, draws: Generator): number {
  return Math.min(LONGEST_DELAY_MS, drawUnbounded(delay, draws))
}

function drawUnbounded(delay: Delay, draws: Generator): number {
  if (!('kind' in delay)) return draws.between(delay[0], delay[1])
  switch (delay.kind) {
    case 'exponential':
      return delay.minMs + delay.meanMs * drawExponential(draws)
    case 'log-normal':
      return delay.medianMs * exponentialOf(delay.sigma * drawNormal(draws))
    case 'pareto':
      return delay.minMs * exponentialOf(drawExponential(draws) / delay.shape)
  }
}

/** Draws an exponentially distributed number with a mean of 1. */
export function drawExponential(draws: Generator): number {
  return -logarithmOf((draws.bits() + 1) / 2 ** 32)
}

/**
 * Draws a roughly normally distributed number with mean 0 and standard deviation 1. It is the sum
 * of twelve uniform numbers, so it is never further than 6 from the mean.
 */
function drawNormal(draws: Generator): number {
  let sum = -6
  for (let index = 0; index < 12; index++) sum += draws.share()
  return sum
}

// The last bit of `Math.log` and `Math.exp` may differ between engines and machines, and a single
// bit in one delay changes the whole run. These functions use only what IEEE 754 defines exactly.

const LN_2 = Math.LN2

/** The natural logarithm of a positive number, accurate to about 15 digits. */
export function logarithmOf(value: number): number {
  let exponent = 0
  let mantissa = value
  while (mantissa < 0.75) {
    mantissa *= 2
    exponent--
  }
  while (mantissa > 1.5) {
    mantissa /= 2
    exponent++
  }
  // ln m = 2 artanh((m - 1) / (m + 1)), whose series is fast near 1.
  const ratio = (mantissa - 1) / (mantissa + 1)
  const square = ratio * ratio
  let term = ratio
  let sum = 0
  for (let odd = 1; odd < 40; odd += 2) {
    sum += term / odd
    term *= square
  }
  return 2 * sum + exponent * LN_2
}

/** The exponential function e^power, accurate to about 15 digits. */
export function exponentialOf(power: number): number {
  const doublings = Math.round(power / LN_2)
  const rest = power - doublings * LN_2
  let term = 1
  let sum = 1
  for (let index = 1; index < 20; index++) {
    term *= rest / index
    sum += term
  }
  for (let left = doublings; left > 0; left--) sum *= 2
  for (let left = doublings; left < 0; left++) sum /= 2
  return sum
}
