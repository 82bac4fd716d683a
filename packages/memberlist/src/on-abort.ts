interface Watch {
  readonly listeners: Set<() => void>
  readonly callAll: () => void
}

const watches = new WeakMap<AbortSignal, Watch>()

/**
 * Calls the listener when the signal aborts, and returns a function that removes the listener. All
 * listeners of a signal share one `addEventListener` call, because Node scans the whole list of
 * listeners whenever one is added.
 */
export function onAbort(signal: AbortSignal, listener: () => void): () => void {
  const { listeners, callAll } = watches.get(signal) ?? watch(signal)
  if (listeners.size === 0) signal.addEventListener('abort', callAll)
  listeners.add(listener)
  return () => {
    if (!listeners.delete(listener) || listeners.size > 0) return
    signal.removeEventListener('abort', callAll)
  }
}

function watch(signal: AbortSignal): Watch {
  const listeners = new Set<() => void>()
  const callAll = (): void => {
    for (const listener of listeners) listener()
  }
  watches.set(signal, { listeners, callAll })
  return { listeners, callAll }
}
