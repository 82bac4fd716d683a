import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { ServerResponse } from 'node:http'

const REQUEST_START = 'http.server.request.start'

/**
 * How many `Serving` instances still need to know about HTTP requests. They share one listener,
 * which is removed when this number drops to 0.
 */
let watching = 0
let requestsStarted = 0
/** The serial numbers of the HTTP requests in progress. */
const underWay = new Set<number>()

function onRequest(message: unknown): void {
  const { response } = message as { readonly response: ServerResponse }
  const number = ++requestsStarted
  underWay.add(number)
  response.once('close', () => underWay.delete(number))
}

/**
 * Guesses whether a Fastify application has begun to serve requests, since a rate-limit store has
 * no access to the application. We assume that it has once the store has counted a request.
 *
 * An HTTP request in progress is evidence too, if it began after the store was created. A finished
 * request is not, because another server may answer health checks during startup.
 */
export class Serving {
  private readonly requestsBefore = requestsStarted
  private hasCounted = false

  constructor() {
    if (watching++ === 0) subscribe(REQUEST_START, onRequest)
  }

  get hasBegun(): boolean {
    return this.hasCounted || [...underWay].some((number) => number > this.requestsBefore)
  }

  counted(): void {
    if (this.hasCounted) return
    this.hasCounted = true
    if (--watching === 0) unsubscribe(REQUEST_START, onRequest)
  }
}
