import type { Clock } from '../runtime/runtime.ts'

const ATTEMPT_MS = 3_000

/** Makes one call to a store. It settles in time even if the store ignores the signal. */
export function attempt<Result>(
  clock: Clock,
  call: (signal: AbortSignal) => Promise<Result>,
  timeoutMs = ATTEMPT_MS,
): Promise<Result> {
  const controller = new AbortController()
  return new Promise((resolve, reject) => {
    const calling = call(controller.signal)
    const limitMs = Math.min(timeoutMs, ATTEMPT_MS)
    const cancel = clock.after(limitMs, () => {
      const error = new Error(`There was no decision within ${Math.round(limitMs)} ms.`)
      reject(error)
      controller.abort(error)
    })
    void calling.then(resolve, reject).then(cancel)
  })
}
