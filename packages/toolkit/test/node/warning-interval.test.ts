import { expect, it } from 'vitest'
import { WarningInterval } from '../../src/common/warning-interval.ts'

it('admits the first warning, and the next a minute after the last that it admitted', () => {
  const warnings = new WarningInterval()
  const times = [0, 1, 59_999, 60_000, 119_999, 500_000, 500_001]
  expect(times.filter((now) => warnings.admit(now))).toEqual([0, 60_000, 500_000])
})
