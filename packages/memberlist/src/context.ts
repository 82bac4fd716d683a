import { AsyncResource } from 'node:async_hooks'

const options = { requireManualDestroy: true }

/**
 * A context without stores. Frameworks load a route's modules within its first request, and Node has
 * no call that leaves every `AsyncLocalStorage`, so what this resource inherits is removed. If Node
 * renames these properties, it keeps the context in which this module was loaded.
 */
const empty = new AsyncResource('hearsay', options)
for (const key of Object.getOwnPropertySymbols(empty)) {
  if (key.description === 'kResourceStore' || key.description === 'context_frame') {
    Reflect.set(empty, key, undefined)
  }
}

/**
 * Calls `task` outside every `AsyncLocalStorage` context, and returns its result. Timers, sockets and
 * promises that it creates are outside too. Use it to call a listener on behalf of the cluster, so
 * that it does not run as whichever request happened to wake the member.
 */
export function detached<Result>(task: () => Result): Result {
  // Up to Node 22, `enterWith` writes to the running resource, so each task gets one of its own.
  return (Object.create(empty) as AsyncResource).runInAsyncScope(task)
}

/** Returns a function that calls `task` in the present context, whoever calls it later. */
export function attached<Arguments extends unknown[], Result>(
  task: (...given: Arguments) => Result,
): (...given: Arguments) => Result {
  const resource = new AsyncResource('hearsay', options)
  return (...given) => resource.runInAsyncScope(task, undefined, ...given)
}
