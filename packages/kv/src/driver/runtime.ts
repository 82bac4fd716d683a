import { randomInt } from 'node:crypto'
import { globalNow } from '@hearsay/memberlist/internal'

export type CancelTimer = () => void

export interface Clock {
  /** Returns the monotonic time in milliseconds. */
  now(): number
  /** Returns the wall-clock time in milliseconds since the epoch. */
  wallNow(): number
  after(delayMs: number, task: () => void, keepsAlive?: boolean): CancelTimer
  /** Runs the task at the end of this turn of the event loop. */
  defer(task: () => void): void
}

/** The source of a store's time, timers and random numbers: the real machine, or a simulation. */
export interface KvRuntime {
  readonly clock: Clock
  /** Returns a number from 0 up to, but not including, 1. */
  random(): number
  /**
   * Sets a timer that may fire inexactly, so that the host can combine it with its own timers and
   * wake up less often.
   */
  afterAbout?(delayMs: number, task: () => void): CancelTimer
}

export const systemRuntime: KvRuntime = {
  clock: {
    now: globalNow,
    wallNow: () => Date.now(),
    after: (delayMs, task, keepsAlive = false) => {
      const timer = setTimeout(task, delayMs)
      if (!keepsAlive) timer.unref()
      return () => clearTimeout(timer)
    },
    defer: (task) => void setImmediate(task),
  },
  random: () => randomInt(2 ** 47) / 2 ** 47,
}
