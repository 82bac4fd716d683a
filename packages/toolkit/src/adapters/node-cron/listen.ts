import type { TaskEvent } from './tasks.ts'

/** A listener for a task's event. Listeners for a child process's events ignore the argument. */
type Listener = (event: TaskEvent) => void

interface Source {
  on(event: string, listener: Listener): unknown
  off(event: string, listener: Listener): unknown
}

interface Shared {
  readonly listeners: Set<Listener>
  readonly dispatch: Listener
}

const bySource = new WeakMap<Source, Map<string, Shared>>()

/**
 * Listens to a task or its child process, and returns a function that stops listening. All runs
 * share one underlying listener, because Node warns of a leak at eleven listeners.
 */
export function listen(source: Source, event: string, listener: Listener): () => void {
  const shared = bySource.getOrInsert(source, new Map()).getOrInsertComputed(event, share)
  if (shared.listeners.size === 0) source.on(event, shared.dispatch)
  shared.listeners.add(listener)
  return () => {
    shared.listeners.delete(listener)
    if (shared.listeners.size === 0) source.off(event, shared.dispatch)
  }
}

function share(): Shared {
  const listeners = new Set<Listener>()
  const dispatch: Listener = (event) => {
    for (const listener of [...listeners]) listener(event)
  }
  return { listeners, dispatch }
}
