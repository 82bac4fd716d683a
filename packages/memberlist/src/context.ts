import { AsyncResource } from 'node:async_hooks'

/**
 * The symbols under which Node keeps `AsyncLocalStorage` stores. They vary by release and flags.
 */
const STORES = ['kResourceStore', 'kAsyncLocalStorageContext', 'context_frame']

/**
 * An async context without `AsyncLocalStorage` stores. Frameworks load a route's modules during its
 * first request, and Node has no call that exits every `AsyncLocalStorage`, so we remove the stores
 * that this resource inherits. Bun and Deno hide the stores, so there the resource keeps the
 * context in which this module was loaded.
 */
const empty = new AsyncResource('hearsay')
const symbols = Object.getOwnPropertySymbols(empty)
for (const key of symbols) {
  if (STORES.includes(key.description ?? '')) Reflect.set(empty, key, undefined)
}

/**
 * Whether all tasks can share one async resource. On Node, `enterWith` may write to the running
 * resource, so each task needs its own. A resource without symbols cannot be written to, and
 * sharing it saves microseconds per task on Deno.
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

/** Returns a function that always calls `task` in the current async context. */
export function attached<Arguments extends unknown[], Result>(
  task: (...given: Arguments) => Result,
): (...given: Arguments) => Result {
  const resource = new AsyncResource('hearsay')
  return (...given) => resource.runInAsyncScope(task, undefined, ...given)
}
