/**
 * A signal that checks whether it has to abort each time it is read. In a process that hung, that
 * may happen before any timer runs.
 */
export function watchedSignal(controller: AbortController, look: () => unknown): AbortSignal {
  const { signal } = controller
  let isAborted = false
  signal.addEventListener('abort', () => {
    isAborted = true
  })
  const aborted = (): boolean => {
    if (!isAborted) look()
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
