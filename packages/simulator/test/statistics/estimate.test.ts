import { describe, expect, test } from 'vitest'
import { logGamma } from '../../src/statistics/beta.ts'
import { studentT, studentTQuantile } from '../../src/statistics/distributions.ts'
import { meanEstimate, percentile } from '../../src/statistics/estimate.ts'

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1)

describe('The probability distributions agree with published tables', () => {
  test.each([
    [1, 0.975, 12.706],
    [2, 0.975, 4.3027],
    [5, 0.975, 2.5706],
    [10, 0.95, 1.8125],
    [10, 0.975, 2.2281],
    [30, 0.995, 2.75],
    [120, 0.975, 1.9799],
  ])(
    "the quantile of Student's t with %d degrees of freedom at the probability %d is %d",
    (freedom, p, expected) => {
      expect(Math.abs(studentTQuantile(p, freedom) - expected)).toBeLessThan(6e-5 * expected)
    },
  )

  test("logGamma gives the logarithm of the factorial, and Student's t is symmetric", () => {
    expect(Math.exp(logGamma(11))).toBeCloseTo(3_628_800, 3)
    expect(Math.exp(logGamma(0.5)) ** 2).toBeCloseTo(Math.PI, 10)
    expect(studentT(-1.3, 7) + studentT(1.3, 7)).toBeCloseTo(1, 12)
  })
})

describe('The estimate of a mean', () => {
  test("has Student's confidence interval", () => {
    // Table of a textbook's example: 10 values, s = 3.0277, t = 2.2622.
    const { value, low, high, count } = meanEstimate(upTo(10))
    expect(value).toBe(5.5)
    expect(low).toBeCloseTo(5.5 - 2.1659, 3)
    expect(high).toBeCloseTo(5.5 + 2.1659, 3)
    expect(count).toBe(10)
  })

  test('has an unbounded interval for a single value', () => {
    expect(meanEstimate([4])).toEqual({
      value: 4,
      low: Number.NEGATIVE_INFINITY,
      high: Number.POSITIVE_INFINITY,
      count: 1,
    })
  })
})

describe('A percentile', () => {
  test.each([
    [0, 1],
    [0.5, 2.5],
    [1, 4],
  ])('computes the %d quantile of the values 1, 2, 3, 4 as %d', (share, expected) => {
    expect(percentile([1, 2, 3, 4], share)).toBe(expected)
  })
})
