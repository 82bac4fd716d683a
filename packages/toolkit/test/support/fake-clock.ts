import type { Clock } from '../../src/runtime/runtime.ts'

/** Unlike the system clock, this one follows Vitest's fake timers. */
export const fakeClock: Clock = {
  now: () => performance.now(),
  wallNow: () => Date.now(),
  after: (delayMs, task) => {
    const timer = setTimeout(task, delayMs)
    return () => clearTimeout(timer)
  },
  defer: (task) => void setImmediate(task),
}
