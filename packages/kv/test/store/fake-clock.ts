import { systemClock } from '@hearsay/memberlist/internal'
import { onTestFinished, vi } from 'vitest'

/** Makes stores follow the test's fake timers, which the system clock otherwise ignores. */
export function followFakeTimers() {
  onTestFinished(() => void vi.restoreAllMocks())
  vi.spyOn(systemClock, 'now').mockImplementation(() => performance.now())
  vi.spyOn(systemClock, 'defer').mockImplementation((task) => void setImmediate(task))
  vi.spyOn(systemClock, 'after').mockImplementation((delayMs, task) => {
    const timer = setTimeout(task, delayMs)
    return () => clearTimeout(timer)
  })
}
