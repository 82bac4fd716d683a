import { randomInt } from 'node:crypto'

export type CancelTimer = () => void

export interface Clock {
  /** Monotonic milliseconds. */
  now(): number
  /** Milliseconds since the epoch. */
  wallNow(): number
  after(delayMs: number, task: () => void, keepsAlive?: boolean): CancelTimer
  /** Runs the task at the end of this turn of the event loop. */
  defer(task: () => void): void
}

/** Where a store gets time, timers and randomness: from the machine, or from a simulation. */
export interface KvRuntime {
  readonly clock: Clock
  /** Returns a number from 0 up to, but not including, 1. */
  random(): number
  /** A timer that need not be exact, so that the host can let it share a wake-up with its own. */
  afterAbout?(delayMs: number, task: () => void): CancelTimer
}

export const systemRuntime: KvRuntime = {
  clock: {
    now: () => performance.now(),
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
