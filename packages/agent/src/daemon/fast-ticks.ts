import { executionAsyncResource } from 'node:async_hooks'

const kept: { tick?: object } = {}

/**
 * Keeps one entry of the `process.nextTick` queue alive. While a process is idle, V8 otherwise
 * collects the hidden class of these entries, and from then on builds each one on a slow path. Node's
 * HTTP server queues several for every request.
 */
export function keepTicksFast(): void {
  process.nextTick(() => {
    kept.tick = executionAsyncResource()
  })
}
