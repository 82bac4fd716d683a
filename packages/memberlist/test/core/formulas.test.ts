import { describe, expect, it } from 'vitest'
import {
  expectedConfirmations,
  gossipRoundsNeeded,
  initialIncarnation,
  isPlausibleIncarnation,
  MAX_STREAM_INCARNATION,
  pushPullIntervalMs,
  retransmitLimit,
  suspicionLengthMs,
  suspicionTimeoutMs,
} from '../../src/core/formulas.ts'

// The tables are what the functions of memberlist v0.7.0 gave on amd64; the first three agree with
// these for every n up to 200,000, the fourth for all counts up to 12 in seven pairs of times.

describe('retransmitLimit', () => {
  it.each([
    [0, 0],
    [1, 1],
    [9, 1],
    [10, 2],
    [99, 2],
    [100, 3],
    [999, 3],
    [1_000, 4],
    [9_999, 4],
    [10_000, 5],
    [100_000, 6],
  ])(
    'is the multiplier times ceil(log10(n + 1)), so for %d members it is %d times the multiplier',
    (members, times) => {
      expect(retransmitLimit(1, members)).toBe(times)
      expect(retransmitLimit(4, members)).toBe(4 * times)
    },
  )
})

describe('gossipRoundsNeeded', () => {
  it.each([
    [0, 12, 3, 1_400, 0],
    [4_200, 1, 3, 1_400, 1],
    [75_000, 16, 3, 1_400, 285.7],
    [75_000, 16, 1, 1_400, 857.1],
  ])(
    'given %d bytes to send %d times, %d recipients per round and packets of %d bytes, returns %d',
    (...values) => {
      const [bytes, transmits, nodes, packet, expected] = values
      expect(gossipRoundsNeeded(bytes, transmits, nodes, packet)).toBeCloseTo(expected, 1)
    },
  )
})

describe('suspicionTimeoutMs', () => {
  it.each([
    [0, 1_000],
    [1, 1_000],
    [10, 1_000],
    [11, 1_041],
    [50, 1_698],
    [99, 1_995],
    [100, 2_000],
    [500, 2_698],
    [999, 2_999],
    [1_000, 3_000],
    [1_001, 3_000],
    [9_999, 3_999],
    [10_000, 4_000],
    [100_000, 5_000],
  ])(
    'truncates the logarithm to three decimals: %d members give %d ms',
    (members, milliseconds) => {
      expect(suspicionTimeoutMs(1, members, 1_000)).toBe(milliseconds)
    },
  )

  it.each([
    [4, 50, 1_000, 6_792],
    [4, 500, 1_000, 10_792],
    [6, 1_000, 5_000, 90_000],
    [3, 5, 1_000, 3_000],
    [5, 2_000, 333, 5_496.165],
  ])(
    'truncates the logarithm before multiplying (multiplier %d, %d members, interval %d ms)',
    (multiplier, n, interval, expected) => {
      expect(suspicionTimeoutMs(multiplier, n, interval)).toBe(expected)
    },
  )
})

describe('expectedConfirmations', () => {
  it.each([
    // multiplier, members, k by Go, k with at least two
    [4, 100, 2, 2],
    [4, 4, 2, 2],
    [4, 3, 0, 0],
    [6, 100, 4, 4],
    [6, 5, 0, 0],
    [3, 100, 1, 2],
    [3, 4, 1, 2],
    [3, 3, 1, 1],
    [3, 2, 0, 0],
    [2, 100, 0, 2],
    [2, 3, 0, 1],
    [2, 2, 0, 0],
    [1, 100, 0, 2],
    [1, 1, 0, 0],
  ])(
    "with multiplier %i and %i members, returns %i under Go's rules and %i under hearsay's",
    (multiplier, members, go, ours) => {
      expect(expectedConfirmations(multiplier, members, 0)).toBe(go)
      expect(expectedConfirmations(multiplier, members, 2)).toBe(ours)
    },
  )
})

describe('suspicionLengthMs', () => {
  it.each([
    [0, 1, 24_000],
    [1, 1, 4_000],
    [0, 2, 24_000],
    [1, 2, 11_381],
    [2, 2, 4_000],
    [0, 4, 24_000],
    [1, 4, 15_386],
    [2, 4, 10_347],
    [3, 4, 6_772],
    [4, 4, 4_000],
    [1, 7, 17_333],
    [2, 7, 13_433],
    [3, 7, 10_666],
    [4, 7, 8_520],
    [5, 7, 6_766],
    [6, 7, 5_284],
    [7, 7, 4_000],
  ])(
    'shrinks from 24 s to 4 s as confirmations arrive, so %d of %d confirmations give %d ms',
    (count, expected, length) => {
      expect(suspicionLengthMs(count, expected, 4_000, 24_000)).toBe(length)
    },
  )

  it('rounds like Go when the result is a whole millisecond', () => {
    expect(suspicionLengthMs(3, 7, 600, 3_600)).toBe(1_600)
  })

  it('is the minimum from the start if no confirmation is expected', () => {
    expect(suspicionLengthMs(0, 0, 4_000.5, 24_000)).toBe(4_000.5)
  })

  it('is never rounded down below a fractional minimum', () => {
    expect(suspicionLengthMs(2, 2, 4_000.5, 24_000)).toBe(4_000.5)
  })
})

describe('pushPullIntervalMs', () => {
  it.each([
    [0, 1],
    [32, 1],
    [33, 2],
    [64, 2],
    [65, 3],
    [128, 3],
    [129, 4],
    [1_024, 6],
    [1_025, 7],
    [4_096, 8],
    [100_000, 13],
  ])(
    'grows with the cluster, so %d members give %d times the configured interval',
    (members, times) => {
      expect(pushPullIntervalMs(30_000, members)).toBe(30_000 * times)
    },
  )
})

describe('isPlausibleIncarnation', () => {
  const half = 2 ** 31
  it.each([
    [half, 0, true],
    [half + 100, 0, true],
    [half + 101, 0, false],
    [half + 200, half + 100, true],
    [half + 201, half + 100, false],
    [0xffffffff, 0, false],
    [0xffffffff, 0xffffffff - 100, true],
    [0, 0xffffffff, true],
  ])(
    'given a claimed incarnation of %d, a known incarnation of %d and a maximum jump of 100, returns %s',
    (claimed, known, plausible) => {
      expect(isPlausibleIncarnation(claimed, known, 100)).toBe(plausible)
    },
  )
})

describe('initialIncarnation', () => {
  it('is the number of seconds since 2020, so a restart always raises it', () => {
    expect(initialIncarnation(Date.UTC(2020, 0, 1, 0, 0, 7))).toBe(7)
    expect(initialIncarnation(Date.UTC(2026, 0, 1))).toBe(189_388_800)
  })

  it('stays below half of the 32-bit range, even after 2088', () => {
    expect(initialIncarnation(Date.UTC(2087, 11, 31))).toBeLessThan(2 ** 31)
    expect(initialIncarnation(Date.UTC(2100, 0, 1))).toBe(2 ** 31 - 1)
    expect(2 ** 31).toBeLessThan(MAX_STREAM_INCARNATION)
  })

  it('is 1, as in Go, if the clock shows a time before 2020', () => {
    expect(initialIncarnation(0)).toBe(1)
  })
})
