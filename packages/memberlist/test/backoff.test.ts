import { expect, it } from 'vitest'
import { backoff } from '../src/backoff.ts'

it('backoff doubles the pause up to the maximum, for any number of attempts', () => {
  const attempts = [0, 1, 2, 3, 4, 5_000, Number.POSITIVE_INFINITY]
  expect(attempts.map(backoff(10, 50))).toEqual([10, 20, 40, 50, 50, 50, 50])
})
