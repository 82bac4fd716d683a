// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { variants } from '../../../../test/support/variants.ts'
import { returnTrials } from './return-trials.ts'

/** The longest round trip of the network in these trials. */
const ROUND_TRIP_MS = 6
const SIZES = variants([3, 200], [30, 30], [9, 200], [100, 10])

describe.each(SIZES)('one of %i members, on a network without loss', (members, count) => {
  it('is declared failed no later than a round trip after a pause', () => {
    const returns = returnTrials({ outage: 'pause', members, count })
    expect(Math.max(...returns.map(({ failedMs }) => failedMs))).toBeLessThanOrEqual(ROUND_TRIP_MS)
  })

  it.each(['pause', 'cut', 'restart'] as const)(
    'is listed by all within a second of its first contact after a %s',
    (outage) => {
      const returns = returnTrials({ outage, members, count })
      expect(Math.max(...returns.map(({ listedMs }) => listedMs))).toBeLessThanOrEqual(1_000)
    },
  )
})
