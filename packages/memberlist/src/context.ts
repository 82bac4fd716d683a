import { AsyncResource } from 'node:async_hooks'

/**
 * The symbols under which Node keeps `AsyncLocalStorage` stores. They vary by release and flags.
 */
const STORES = ['kResourceStore', 'kAsyncLocalStorageContext', 'context_frame']

/**
 * An async context without `AsyncLocalStorage` stores. A framework may load this module during a
 * route's first request, and the resource then inherits that request's stores. Node has no call
 * that exits every `AsyncLocalStorage`, so we remove the stores from the resource. Bun and Deno
 * hide the stores, so there the resource keeps the context in which this module was loaded.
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
 * Calls `task` outside every `AsyncLocalStorage` context, and returns its result. Timers, sockets
 * and promises that the task creates are outside too. Use it to call a listener for a cluster
 * event, so that the listener does not inherit the context of an unrelated request.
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
