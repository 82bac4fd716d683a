import { createServer, type RequestListener, type Server } from 'node:http'
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Endpoint } from '@hearsay/memberlist'
import { heapLimit, listen, systemClock } from '@hearsay/memberlist/internal'
import { beginDelay, Servers } from 'hearsay/internal'
import { httpLimits } from '../../../contract/limits.ts'
import { Connections } from './connections.ts'
import { PipelinedRequests } from './pipelined-requests.ts'
import type { TlsGate } from './tls-gate.ts'
import { answerUnreadable } from './unreadable.ts'
import { EncodedConnection } from './utf8-url.ts'

type Bound =
  | 'connections'
  | 'headersMs'
  | 'requestMs'
  | 'stuckAnswerMs'
  | 'heapPerPipelinedBytes'
  | 'checkIntervalMs'

/** `checkIntervalMs` is how often Node checks for requests that take too long. */
const defaultBounds: Readonly<Record<Bound, number>> = { ...httpLimits, checkIntervalMs: 1_000 }

export class HttpServer implements AsyncDisposable {
  readonly bound: Endpoint
  private readonly server: Server
  private readonly tls: TlsGate | undefined

  private constructor(server: Server, bound: Endpoint, tls: TlsGate | undefined) {
    this.tls = tls
    this.server = server
    this.bound = bound
  }

  /** @param tls adds TLS. The server disposes of it when it closes */
  static async listen(
    at: Endpoint,
    answer: RequestListener,
    given: Partial<typeof defaultBounds> = {},
    tls?: TlsGate,
  ): Promise<HttpServer> {
    const bounds = { ...defaultBounds, ...given }
    const server = createServer({
      headersTimeout: bounds.headersMs,
      requestTimeout: bounds.requestMs,
      // Turn off the keep-alive timeout. Our timeout listener below never closes an idle
      // connection, so that timeout would have no effect except to cost two timers per request.
      keepAliveTimeout: 0,
      connectionsCheckingInterval: bounds.checkIntervalMs,
      maxHeaderSize: httpLimits.headerBytes,
      // The buffer size for each direction of a connection.
      highWaterMark: 16_384,
    })
    // After this long without traffic, we disconnect a client that is not reading its response. A
    // client that is waiting for us, or is idle, stays connected.
    server.setTimeout(bounds.stuckAnswerMs, (socket) => {
      if (socket.writableLength > 0) socket.destroy()
    })
    const port = await listen(server, at.host, at.port, bounds.connections)
    const connections = new Connections(bounds.connections)
    server.on('connection', (socket) => connections.opened(socket))
    if (tls !== undefined) putInFront(tls, server, connections, bounds.headersMs)
    server.on('clientError', parseErrorListener(server, connections))
    const pipelined = new PipelinedRequests(heapLimit() / bounds.heapPerPipelinedBytes)
    server.on('request', (incoming, outgoing) => {
      if (!pipelined.admit(incoming.socket, outgoing)) return
      if (incoming.socket instanceof EncodedConnection) {
        // This connection closes after its first response. Ignore further pipelined requests,
        // because they would take effect without getting a response.
        if (connections.latest(incoming.socket) !== undefined) return
        outgoing.setHeader('connection', 'close')
      }
      connections.began(incoming.socket, outgoing)
      answer(incoming, outgoing)
    })
    return new HttpServer(server, { host: at.host, port }, tls)
  }

  /**
   * Keeps serving requests until `--shutdown-delay` has passed or `cutShort` resolves. It uses the
   * same code as the shutdown delay of an application's process.
   */
  async serveDuringDelay(delayMs: number, cutShort: Promise<unknown>): Promise<void> {
    // `Servers` tracks requests, which slows each one down. So we add our server to it only for the
    // shutdown delay.
    const servers = new Servers()
    servers.add(this.server)
    await Promise.race([beginDelay(servers, systemClock, delayMs), cutShort])
    servers.stopWatching()
    this.server.closeIdleConnections()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = new Promise<void>((resolve) => this.server.close(() => resolve()))
    this.tls?.[Symbol.dispose]()
    this.server.closeIdleConnections()
    const cut = setTimeout(() => this.server.closeAllConnections(), 500)
    await closed
    clearTimeout(cut)
  }
}

/** Makes each new connection pass the gate before the server's own listeners get it. */
function putInFront(tls: TlsGate, server: Server, connections: Connections, timeoutMs: number) {
  const listeners = server.listeners('connection') as ((connection: Duplex) => void)[]
  const serve = (connection: Duplex): void => {
    for (const listener of listeners) listener.call(server, connection)
  }
  server.removeAllListeners('connection').on('connection', (socket: Duplex) => {
    // An `EncodedConnection` wraps a socket that has passed the gate already.
    if (!(socket instanceof Socket)) return serve(socket)
    // A connection counts towards the limit during its handshake too.
    connections.opened(socket)
    tls.accept(socket, timeoutMs, (connection) => {
      connections.forget(socket)
      serve(connection)
    })
  })
}

/**
 * Returns the listener for Node's parse errors. Node rejects unescaped UTF-8 in a URL, so we
 * percent-encode such a URL and parse the request again, if that is safe. Every other unparsable
 * request is refused.
 */
function parseErrorListener(server: Server, connections: Connections) {
  const failed = new WeakSet<Duplex>()
  const takenOver = new WeakSet<Duplex>()
  return (error: Error, socket: Duplex): void => {
    if (takenOver.has(socket)) return
    // A failed parser repeats its error for each later chunk. Only the first error may lead to a
    // retry, so that a later chunk is never mistaken for a new request.
    const isFirstError = !failed.has(socket)
    failed.add(socket)
    // Retry with a new parser only if no earlier response is still being written. Otherwise two
    // responses could be interleaved on the socket.
    const isIdle = connections.latest(socket)?.writableFinished !== false
    const encoded = isFirstError && isIdle ? EncodedConnection.takeOver(socket, error) : undefined
    if (encoded === undefined) {
      // Delay the error response. Valid requests that came before the unparsable bytes may still be
      // queued until the end of this event loop turn. The delay lets them respond first.
      setImmediate(() => answerUnreadable(error, socket, connections.latest(socket)))
      return
    }
    takenOver.add(socket)
    connections.forget(socket)
    server.emit('connection', encoded)
  }
}
