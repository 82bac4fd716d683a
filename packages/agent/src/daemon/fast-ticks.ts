import { executionAsyncResource } from 'node:async_hooks'

const kept: { tick?: object } = {}

/**
 * Keeps a reference to one entry of the `process.nextTick` queue. Otherwise V8 garbage-collects the
 * hidden class of these entries while the process is idle, and from then on creates each entry on a
 * slow path. That slows down Node's HTTP server, which queues several entries for every request.
 */
export function keepTicksFast(): void {
  process.nextTick(() => {
    kept.tick = executionAsyncResource()
  })
}
