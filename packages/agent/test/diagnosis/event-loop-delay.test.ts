import { expect, onTestFinished, test, vi } from 'vitest'
import { EventLoopDelay } from '../../src/daemon/diagnosis/event-loop-delay.ts'

/** @param lateMs how late each timer comes, one after the other */
function overloadAfter(lateMs: readonly number[]): number | undefined {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  let now = 0
  using delay = new EventLoopDelay(() => now)
  for (const late of lateMs) {
    now += 250 + late
    vi.advanceTimersByTime(250)
  }
  return delay.overloadMs
}

test('A process whose timers always come late is overloaded', () => {
  expect(overloadAfter(Array(40).fill(180))).toBe(180)
  expect(overloadAfter(Array(40).fill(20))).toBeUndefined()
})

test('A process that stood still once is not', () => {
  expect(overloadAfter([30_000, ...Array<number>(39).fill(1)])).toBeUndefined()
})

test('A process that has run for a moment is not judged', () => {
  expect(overloadAfter([400, 400, 400])).toBeUndefined()
})

test.each([20, 21, 22, 30])('A slow start is no overload after %i timers', (timers) => {
  expect(overloadAfter([400, 227, ...Array(timers - 2).fill(1)])).toBeUndefined()
})

test('A process that is overloaded from its start says so after 20 timers', () => {
  expect(overloadAfter(Array(20).fill(180))).toBe(180)
})
