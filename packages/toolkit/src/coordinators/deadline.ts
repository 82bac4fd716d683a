import { onAbort, systemClock } from '@hearsay/memberlist/internal'

export const CALL_TIMEOUT_MS = 10_000
/**
 * Timeouts are counted in steps of this length, so a blocked event loop uses up at most one step.
 */
const TICK_MS = 250

export class NoAnswerError extends Error {
  constructor() {
    super('there was no answer in time')
  }
}

/**
 * After a call has timed out, a connection counts as dead if it has been silent since the returned
 * time. That is the middle of the call, because replies may still have arrived just after its start.
 */
export function silentSince(calledAt: number, timedOutAt: number): number {
  return (calledAt + timedOutAt) / 2
}

/**
 * Runs work with a timeout. When the caller aborts or the time is up, it rejects and aborts the
 * work's signal. Unless `signal` is already aborted, the work starts before this function returns.
 * A reply that arrived while the event loop was blocked is still accepted.
 */
export function withDeadline<Result>(
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<Result>,
  timeoutMs = CALL_TIMEOUT_MS,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const controller = new AbortController()
    let isOver = false
    let cancelTimer = (): void => undefined
    const finish = (): void => {
      isOver = true
      cancelTimer()
      unwatch()
    }
    const abort = (): void => {
      if (isOver) return
      finish()
      reject(new NoAnswerError())
      controller.abort()
    }
    const wait = (leftMs: number): void => {
      // Defer the abort, because Node runs timers before it reads sockets, and the answer may
      // already have arrived.
      if (leftMs <= 0) systemClock.defer(abort)
      else {
        const tick = (): void => wait(leftMs - TICK_MS)
        cancelTimer = systemClock.after(Math.min(leftMs, TICK_MS), tick, true)
      }
    }
    const unwatch = onAbort(signal, abort)
    if (signal.aborted) return abort()
    wait(timeoutMs)
    work(controller.signal).finally(finish).then(resolve, reject)
  })
}
