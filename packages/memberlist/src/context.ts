import { AsyncResource } from 'node:async_hooks'

/** Where Node keeps the stores of `AsyncLocalStorage`, depending on its release and flags. */
const STORES = ['kResourceStore', 'kAsyncLocalStorageContext', 'context_frame']

/**
 * A context without stores. Frameworks load a route's modules within its first request, and Node has
 * no call that leaves every `AsyncLocalStorage`, so what this resource inherits is removed. Where it
 * is hidden, as on Bun and Deno, the resource keeps the context in which this module was loaded.
 */
const empty = new AsyncResource('hearsay')
const symbols = Object.getOwnPropertySymbols(empty)
for (const key of symbols) {
  if (STORES.includes(key.description ?? '')) Reflect.set(empty, key, undefined)
}

/**
 * Node's `enterWith` may write to the running resource, so each task needs one of its own. A resource
 * without properties cannot be written to, and a new one takes microseconds on Deno.
 */
const canBeShared = symbols.length === 0

/**
 * Calls `task` outside every `AsyncLocalStorage` context, and returns its result. Timers, sockets and
 * promises that it creates are outside too. Use it to call a listener on behalf of the cluster, so
 * that it does not run as whichever request happened to wake the member.
 */
export function detached<Result>(task: () => Result): Result {
  if (canBeShared) return empty.runInAsyncScope(task)
  return empty.runInAsyncScope(inNewResource<Result>, undefined, task)
}

function inNewResource<Result>(task: () => Result): Result {
  return new AsyncResource('hearsay').runInAsyncScope(task)
}

/** Returns a function that calls `task` in the present context, whoever calls it later. */
export function attached<Arguments extends unknown[], Result>(
  task: (...given: Arguments) => Result,
): (...given: Arguments) => Result {
  const resource = new AsyncResource('hearsay')
  return (...given) => resource.runInAsyncScope(task, undefined, ...given)
}
