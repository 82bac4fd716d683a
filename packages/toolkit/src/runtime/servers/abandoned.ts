import type { ServerResponse } from 'node:http'
import type { Http2ServerResponse } from 'node:http2'

interface Handler {
  readonly name: string
  readonly since: number
  readonly limitMs: number
}

/** A handler that was streaming often stops with its client, without ending the response. */
const STREAMING_MS = 5_000
const MAX_HANDLERS = 1_000

/**
 * The handlers whose clients have gone, and that have not ended their responses. Many never do, so
 * nothing tells whether they are still running.
 */
export class Abandoned {
  private readonly handlers = new Set<Handler>()

  /** The names of those whose clients have gone within this time. */
  names(withinMs: number): string[] {
    const now = performance.now()
    const isRecent = ({ since, limitMs }: Handler): boolean =>
      now < since + Math.min(limitMs, withinMs)
    return [...this.handlers].filter(isRecent).map(({ name }) => `${name} (its client has gone)`)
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
  }
}
