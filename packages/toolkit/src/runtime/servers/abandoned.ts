import type { ServerResponse } from 'node:http'
import type { Http2ServerResponse } from 'node:http2'

interface Handler {
  readonly name: string
  readonly since: number
  readonly limitMs: number
}

/**
 * If a client disconnects during an HTTP/1 upload or during a streamed response, its handler often
 * stops without ending the response. So a shutdown waits for such a handler at most this long after
 * the disconnect.
 */
const STREAMING_MS = 5_000
const MAX_HANDLERS = 1_000

/**
 * Tracks HTTP handlers whose clients have disconnected before the response was ended. Many handlers
 * never end such a response, so we cannot tell whether they are still running.
 */
export class Abandoned {
  private readonly handlers = new Set<Handler>()

  /** Returns the names of the requests whose clients disconnected within this time. */
  names(withinMs: number): string[] {
    const now = performance.now()
    const isRecent = ({ since, limitMs }: Handler): boolean =>
      now < since + Math.min(limitMs, withinMs)
    return [...this.handlers]
      .filter(isRecent)
      .map(({ name }) => `${name} (its client has disconnected)`)
  }

  /** @param isPending true if the whole request had arrived, and the response had not begun */
  add(name: string, response: ServerResponse | Http2ServerResponse, isPending: boolean): void {
    const { handlers } = this
    const limitMs = isPending ? Number.POSITIVE_INFINITY : STREAMING_MS
    const handler: Handler = { name, since: performance.now(), limitMs }
    handlers.add(handler)
    const [oldest] = handlers
    if (handlers.size > MAX_HANDLERS) handlers.delete(oldest)
    // Wrap `end` and `destroy` to see when the handler finishes, because a response emits no more
    // events once its connection has closed.
    for (const method of ['end', 'destroy']) {
      const original = Reflect.get(response, method) as (...given: unknown[]) => unknown
      Reflect.set(response, method, (...given: unknown[]) => {
        handlers.delete(handler)
        return original.apply(response, given)
      })
    }
  }
}
