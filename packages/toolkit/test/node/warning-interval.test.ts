import { expect, it } from 'vitest'
import { WarningInterval } from '../../src/common/warning-interval.ts'

it('WarningInterval allows the first warning, and then at most one per minute', () => {
  const warnings = new WarningInterval()
  const times = [0, 1, 59_999, 60_000, 119_999, 500_000, 500_001]
  expect(times.filter((now) => warnings.admit(now))).toEqual([0, 60_000, 500_000])
})
