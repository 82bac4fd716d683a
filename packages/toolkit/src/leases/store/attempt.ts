import type { Clock } from '../../runtime/runtime.ts'

/** After this long, a retry is more promising than waiting on. */
export const ATTEMPT_MS = 3_000
/** A timer that is later than this was held up by a blocked event loop. */
const LATE_MS = 50
/** How often an attempt gets the time back in which this process could not read an answer. */
const EXTENSIONS = 3

/** It leaves time for another attempt before the lease ends. */
export const renewalTimeoutMs = (leaseMs: number): number => Math.min(leaseMs / 3, ATTEMPT_MS)

/** Makes one call to a store. It settles in time even if the store ignores the signal. */
export function attempt<Result>(
  clock: Clock,
  call: (signal: AbortSignal) => Promise<Result>,
  limitMs = ATTEMPT_MS,
): Promise<Result> {
  const controller = new AbortController()
  return new Promise((resolve, reject) => {
    const calling = call(controller.signal)
    let dueAt = clock.now() + limitMs
    let extensions = 0
    let isSettled = false
    const giveUp = (): void => {
      if (isSettled) return
      const error = new Error(`There was no decision within ${Math.round(limitMs)} ms.`)
      controller.abort(error)
      // The store gets this turn to reject with the real cause.
      clock.defer(() => reject(error))
    }
    const timeOut = (): void => {
      const lateMs = Math.min(clock.now() - dueAt, limitMs)
      if (lateMs > LATE_MS && extensions++ < EXTENSIONS) {
        dueAt = clock.now() + lateMs
        cancel = clock.after(lateMs, timeOut)
      }
      // Timers run before the sockets are read, and the answer may have come during a block.
      else clock.defer(giveUp)
    }
    let cancel = clock.after(limitMs, timeOut)
    void calling.then(resolve, reject).then(() => {
      isSettled = true
      cancel()
    })
  })
}
