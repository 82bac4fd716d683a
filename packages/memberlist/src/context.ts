import { AsyncResource } from 'node:async_hooks'

/**
 * The symbols under which Node keeps `AsyncLocalStorage` stores. They vary by release and flags.
 */
const STORES = ['kResourceStore', 'kAsyncLocalStorageContext', 'context_frame']

/**
 * An async context without `AsyncLocalStorage` stores.
 *
 * A new `AsyncResource` inherits the current stores. These can belong to a request, because a
 * framework may load this module while it handles one. Node has no call that exits every
 * `AsyncLocalStorage`, so we clear the stores by hand. Bun and Deno hide the stores, so on those
 * runtimes the inherited stores remain.
 */
const empty = new AsyncResource('hearsay')
const symbols = Object.getOwnPropertySymbols(empty)
for (const key of symbols) {
  if (STORES.includes(key.description ?? '')) Reflect.set(empty, key, undefined)
}

/**
 * Whether all tasks can run in the same `AsyncResource`, which saves microseconds per task on Deno.
 * Node keeps the stores in symbol properties of the resource, and `enterWith` may overwrite them.
 * One task's store would then leak into the next. So we share only if the resource has no symbols.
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
