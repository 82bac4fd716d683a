import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { ServerResponse } from 'node:http'

const REQUEST_START = 'http.server.request.start'

/**
 * The number of `Serving` instances whose store has not counted a request yet. While there are any,
 * one listener tracks the HTTP requests of this process for all of them.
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
 * Detects whether a registration of @fastify/rate-limit has begun to serve requests. A store has no
 * access to its Fastify application. We therefore assume that serving has begun once the store has
 * counted a request, or while the process is handling an HTTP request. Finished requests are
 * ignored, because another server may answer health checks during startup.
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
