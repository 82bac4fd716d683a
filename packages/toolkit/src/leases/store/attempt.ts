import type { Clock } from '../../runtime/runtime.ts'

/**
 * The default timeout of one call to a store. After this long, a retry is more promising than
 * waiting further.
 */
export const ATTEMPT_MS = 3_000
/** A timer that fires more than this late was delayed by a blocked event loop. */
const LATE_MS = 50
/**
 * The maximum number of times that one call's timeout is extended because the event loop was
 * blocked and could not read the reply.
 */
const EXTENSIONS = 3

/** The timeout of a renewal, which leaves time for another attempt before the lease ends. */
export const renewalTimeoutMs = (leaseMs: number): number => Math.min(leaseMs / 3, ATTEMPT_MS)

/**
 * Makes one call to a store, with a timeout. The promise settles in time even if the store ignores
 * the abort signal.
 */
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
      // Wait one turn of the event loop, so that the store can reject first with a more specific
      // error.
      clock.defer(() => reject(error))
    }
    const timeOut = (): void => {
      const lateMs = Math.min(clock.now() - dueAt, limitMs)
      if (lateMs > LATE_MS && extensions++ < EXTENSIONS) {
        dueAt = clock.now() + lateMs
        cancel = clock.after(lateMs, timeOut)
      }
      // Timers run before sockets are read, and the reply may have arrived while the event loop was
      // blocked. So give up only after the sockets have been read.
      else clock.defer(giveUp)
    }
    let cancel = clock.after(limitMs, timeOut)
    void calling.then(resolve, reject).then(() => {
      isSettled = true
      cancel()
    })
  })
}
