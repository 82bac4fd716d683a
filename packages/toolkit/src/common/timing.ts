import { onAbort } from '@hearsay/memberlist/internal'
import type { CancelTimer, Clock } from '../runtime/runtime.ts'
import { afterAbout, TICK_MS } from './ticks.ts'

export { within } from '@hearsay/memberlist/internal'

export function sleep(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => clock.after(delayMs, resolve))
}

/** Resolves at the end of this turn of the event loop. */
export function nextTurn(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.defer(resolve))
}

/**
 * Repeats the task until it is cancelled. If the interval is a multiple of `TICK_MS`, the task
 * shares a timer with other tasks. Aligning with that timer can shift the first run by up to half a
 * tick. The same can happen again after the event loop was blocked.
 */
export function every(clock: Clock, intervalMs: number, task: () => void): CancelTimer {
  const schedule = (): CancelTimer =>
    intervalMs % TICK_MS === 0 ? afterAbout(clock, intervalMs, tick) : clock.after(intervalMs, tick)
  const tick = (): void => {
    cancel = schedule()
    task()
  }
  let cancel = schedule()
  return () => cancel()
}

/** Returns a function that runs the task once at the end of the turn, however often it is called. */
export function oncePerTurn(clock: Clock, task: () => void): () => void {
  let isScheduled = false
  return () => {
    if (isScheduled) return
    isScheduled = true
    clock.defer(() => {
      isScheduled = false
      task()
    })
  }
}

/** A condition variable: it lets loops sleep until something changes. */
export class Condition {
  private readonly clock: Clock
  private readonly waiters = new Set<() => void>()

  constructor(clock: Clock) {
    this.clock = clock
  }

  /** Resolves at the next `notify`, after the timeout, or when the signal aborts. */
  wait(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel()
        unwatch()
        this.waiters.delete(wake)
        resolve()
      }
      const cancel = this.clock.after(timeoutMs, wake)
      const unwatch = onAbort(signal, wake)
      this.waiters.add(wake)
      if (signal?.aborted) wake()
    })
  }

  /** Waits until the predicate is true, checking it at each `notify`. Returns false on timeout. */
  async until(holds: () => boolean, timeoutMs: number): Promise<boolean> {
    const deadline = this.clock.now() + timeoutMs
    while (!holds()) {
      const leftMs = deadline - this.clock.now()
      if (leftMs <= 0) return false
      await this.wait(Math.ceil(leftMs))
    }
    return true
  }

  notify(): void {
    for (const wake of this.waiters) wake()
  }
}
