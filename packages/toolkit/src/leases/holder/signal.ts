/**
 * Returns the controller's signal, changed so that `aborted` and `throwIfAborted()` first call
 * `check`, which may abort the signal. After the event loop was blocked, the work may read the
 * signal before the timer that would abort it has fired.
 */
export function watchedSignal(controller: AbortController, check: () => unknown): AbortSignal {
  const { signal } = controller
  let isAborted = false
  signal.addEventListener('abort', () => {
    isAborted = true
  })
  const aborted = (): boolean => {
    if (!isAborted) check()
    return isAborted
  }
  return Object.defineProperties(signal, {
    aborted: { get: aborted },
    throwIfAborted: {
      value: () => {
        if (aborted()) throw signal.reason
      },
    },
  })
}
