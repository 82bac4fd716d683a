import { performance } from 'node:perf_hooks'
import timers from 'node:timers'
import { detached } from './context.ts'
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

type Timers = Pick<typeof globalThis, 'setTimeout' | 'clearTimeout' | 'setImmediate'>

/** Its tasks run detached: one timer often serves many callers, and outlives them. */
function clockOf(source: Timers, now: () => number): Clock {
  return {
    now,
    wallNow: () => Date.now(),
    after: (delayMs, task, keepsAlive = false) => {
      const waitMs = Math.max(0, Math.min(delayMs, LONGEST_TIMEOUT_MS))
      const timer = detached(() => source.setTimeout(task, waitMs))
      if (!keepsAlive) timer.unref()
      return () => source.clearTimeout(timer)
    },
    defer: (task) => {
      detached(() => source.setImmediate(task))
    },
  }
}

/** The fake timers of Vitest and Jest keep the function that they replace on their `clock`. */
function original<Owner, Name extends keyof Owner & string>(owner: Owner, name: Name): Owner[Name] {
  const { clock } = owner[name] as { clock?: Record<string, Owner[Name] | undefined> }
  return clock?.[`_${name}`] ?? owner[name]
}

type AllTimers = Timers &
  Pick<typeof globalThis, 'setInterval' | 'clearInterval' | 'queueMicrotask'> & {
    readonly nextTick: (task: () => void) => void
  }

/** These are read once, so that the fake timers of a test do not stop a member. Jest fakes them all. */
export const realTimers: AllTimers = {
  setTimeout: original(timers, 'setTimeout'),
  clearTimeout: original(timers, 'clearTimeout'),
  setInterval: original(timers, 'setInterval'),
  clearInterval: original(timers, 'clearInterval'),
  setImmediate: original(timers, 'setImmediate'),
  queueMicrotask: original(globalThis, 'queueMicrotask').bind(globalThis),
  nextTick: original(process, 'nextTick'),
}

export const systemClock: Clock = clockOf(realTimers, performance.now.bind(performance))

/** Follows the global timers, so that a test can drive members on a MemoryNetwork with fake ones. */
export const globalClock: Clock = clockOf(globalThis, () => globalThis.performance.now())

/** Like `AbortSignal.timeout`, on the given clock. */
export function timeoutSignal(clock: Clock, timeoutMs: number): AbortSignal {
  // Fake timers do not replace this function, and tests on a MemoryNetwork may rely on that.
  if (clock === globalClock) return AbortSignal.timeout(timeoutMs)
  const controller = new AbortController()
  clock.after(timeoutMs, () => {
    controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'))
  })
  return controller.signal
}

/** Resolves like the promise, or with undefined if that takes longer than the timeout. */
export function within<Result>(
  clock: Clock,
  timeoutMs: number,
  promise: Promise<Result>,
  keepsAlive = false,
): Promise<Result | undefined> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(timeoutMs, () => resolve(undefined), keepsAlive)
    void promise.then(resolve, reject).then(cancel)
  })
}
