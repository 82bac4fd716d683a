import { expect, onTestFinished, test, vi } from 'vitest'
import { EventLoopDelay } from '../../src/daemon/diagnosis/event-loop-delay.ts'
import { fakeNow } from '../fakes/fake-now.ts'

/** @param lateMs the delay of each timer tick, in order */
function overloadAfter(lateMs: readonly number[]): number | undefined {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  onTestFinished(() => void vi.useRealTimers())
  let now = 0
  fakeNow(performance, () => now)
  using delay = new EventLoopDelay()
  for (const late of lateMs) {
    now += 250 + late
    vi.advanceTimersByTime(250)
  }
  return delay.overloadMs
}

test('A process whose timers always fire late counts as overloaded', () => {
  expect(overloadAfter(Array(40).fill(180))).toBe(180)
  expect(overloadAfter(Array(40).fill(20))).toBeUndefined()
})

test('A process that was paused once does not count as overloaded', () => {
  expect(overloadAfter([30_000, ...Array<number>(39).fill(1)])).toBeUndefined()
})

test('A process that has only just started does not count as overloaded', () => {
  expect(overloadAfter([400, 400, 400])).toBeUndefined()
})

test.each([20, 21, 22, 30])(
  'A process that was slow only at startup does not count as overloaded when it is checked after %i timer ticks',
  (timers) => {
    expect(overloadAfter([400, 227, ...Array(timers - 2).fill(1)])).toBeUndefined()
  },
)

test('A process that has been overloaded since startup counts as overloaded after 20 timer ticks', () => {
  expect(overloadAfter(Array(20).fill(180))).toBe(180)
})
