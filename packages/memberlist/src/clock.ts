import { performance } from 'node:perf_hooks'
import timers from 'node:timers'
import { LONGEST_TIMEOUT_MS } from './limits.ts'

/** Cancels a timer. Calling it after the timer has fired does nothing. */
export type CancelTimer = () => void

/** The source of time and timers: the machine's, or a virtual one in tests. */
export interface Clock {
  /** Monotonic milliseconds, from an arbitrary origin. */
  now(): number
  /** Milliseconds since the epoch. This time can be wrong, and can jump. */
  wallNow(): number
  /** Runs the task after the delay. By default the timer does not keep the process alive. */
  after(delayMs: number, task: () => void, keepsAlive?: boolean): CancelTimer
  /** Runs the task at the end of this turn of the event loop, after the sockets were read. */
  defer(task: () => void): void
}

// These are read once, so that fake timers that a test installs later do not stop a member.
const { setTimeout, clearTimeout, setImmediate } = timers

export const systemClock: Clock = {
  now: performance.now.bind(performance),
  wallNow: () => Date.now(),
  after: (delayMs, task, keepsAlive = false) => {
    const timer = setTimeout(task, Math.max(0, Math.min(delayMs, LONGEST_TIMEOUT_MS)))
    if (!keepsAlive) timer.unref()
    return () => clearTimeout(timer)
  },
  defer: (task) => {
    setImmediate(task)
  },
}
