import type { ServerResponse } from 'node:http'
import type { Http2ServerResponse } from 'node:http2'

interface Handler {
  readonly name: string
  readonly since: number
  limitMs: number
}

/** A handler that was streaming often stops with its client, without ending the response. */
const STREAMING_MS = 5_000
/** The time for middleware, such as a commit, after a handler of Koa 2 has set its answer. */
const ANSWERED_MS = 1_000
const HURRIED_MS = 1_000
const MAX_HANDLERS = 1_000

/**
 * The handlers that go on after their clients have gone. Each counts as running until it ends its
 * response. Some never do, so each counts only for a limited time.
 */
export class Abandoned {
  limitMs = 0
  private readonly handlers = new Set<Handler>()

  get names(): string[] {
    const now = performance.now()
    const isRunning = ({ since, limitMs }: Handler): boolean =>
      now < since + Math.min(limitMs, this.limitMs)
    return [...this.handlers].filter(isRunning).map(({ name }) => name)
  }

  /** @param isPending the whole request had arrived, and the response had not begun */
  add(name: string, response: ServerResponse | Http2ServerResponse, isPending: boolean): void {
    const { handlers } = this
    const limitMs = isPending ? Number.POSITIVE_INFINITY : STREAMING_MS
    const handler: Handler = { name, since: performance.now(), limitMs }
    handlers.add(handler)
    const [oldest] = handlers
    if (handlers.size > MAX_HANDLERS) handlers.delete(oldest)
    // A response without a connection emits no more events.
    for (const method of ['end', 'destroy']) {
      const original = Reflect.get(response, method) as (...given: unknown[]) => unknown
      Reflect.set(response, method, (...given: unknown[]) => {
        handlers.delete(handler)
        return original.apply(response, given)
      })
    }
    // Koa 2 does not end such a response. Its last trace is the status message, which it sets with
    // the answer. Node sets that too, in `writeHead`, for a handler that may go on for long.
    if (!isPending || 'stream' in response) return
    let message = response.statusMessage
    Object.defineProperty(response, 'statusMessage', {
      configurable: true,
      get: () => message,
      set: (given: string) => {
        message = given
        queueMicrotask(() => {
          const answeredMs = performance.now() - handler.since + ANSWERED_MS
          handler.limitMs = response.headersSent ? limitMs : answeredMs
        })
      },
    })
  }

  hurry(): void {
    this.limitMs = Math.min(this.limitMs, HURRIED_MS)
  }
}
