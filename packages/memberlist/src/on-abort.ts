interface Watch {
  readonly listeners: Set<() => void>
  readonly callAll: () => void
}

const watches = new WeakMap<AbortSignal, Watch>()

/**
 * Calls the listener when the signal aborts, and returns a function that removes the listener. All
 * listeners of a signal share one `addEventListener` call, because an application may pass one signal
 * to all its calls. Node scans the whole list of listeners whenever one is added. A signal that is
 * missing, or has aborted already, never calls the listener.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal == null || signal.aborted) return () => undefined
  const { listeners, callAll } = watches.get(signal) ?? watch(signal)
  if (listeners.size === 0) signal.addEventListener('abort', callAll)
  listeners.add(listener)
  return () => {
    if (!listeners.delete(listener) || listeners.size > 0) return
    signal.removeEventListener('abort', callAll)
  }
}

/** Like `signal.throwIfAborted()`, which the jsdom of Jest 29 lacks. */
export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw signal.reason
}

function watch(signal: AbortSignal): Watch {
  const listeners = new Set<() => void>()
  const callAll = (): void => {
    for (const listener of listeners) listener()
  }
  watches.set(signal, { listeners, callAll })
  return { listeners, callAll }
}
