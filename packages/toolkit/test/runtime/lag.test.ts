import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { Lag } from '../../src/node/load/lag.ts'
import { fakeClock } from '../support/fake-clock.ts'

beforeEach(() => {
  vi.useFakeTimers()
})

afterEach(() => {
  vi.useRealTimers()
})

it('Lag reports how long the event loop was blocked, and returns to zero once its timer fires on time again', () => {
  const lag = new Lag(fakeClock)
  vi.advanceTimersByTime(1_000)
  expect(lag.ms).toBe(0)
  // Advance the clock without running timers, as a blocked thread would.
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
