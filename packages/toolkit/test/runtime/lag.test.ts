import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Lag } from '../../src/node/load/lag.ts'
import { fakeClock } from '../support/fake-clock.ts'

beforeEach(() => {
  vi.useFakeTimers()
})

afterEach(() => {
  vi.useRealTimers()
})

it('a blocked thread is seen by whoever runs first after it, and until the next look', () => {
  const lag = new Lag(fakeClock)
  vi.advanceTimersByTime(1_000)
  expect(lag.ms).toBe(0)
  // Time goes on, and no timer runs.
  const now = performance.now()
  vi.spyOn(performance, 'now').mockReturnValue(now + 3_250)
  expect(lag.ms).toBe(3_000)
  vi.advanceTimersToNextTimer()
  expect(lag.ms).toBe(3_000)
  vi.spyOn(performance, 'now').mockReturnValue(now + 3_500)
  vi.advanceTimersToNextTimer()
  expect(lag.ms).toBe(0)
  lag.end()
  expect(vi.getTimerCount()).toBe(0)
})
