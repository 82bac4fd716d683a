import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type {
  Server as HttpServer,
  IncomingHttpHeaders,
  IncomingMessage,
  ServerResponse,
} from 'node:http'
import type {
  Http2ServerRequest,
  Http2ServerResponse,
  Http2Session,
  ServerHttp2Session,
  ServerHttp2Stream,
} from 'node:http2'
import { Server, type Socket } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import { realTimers } from '@hearsay/memberlist/internal'
import { Connections } from './connections.ts'

export type { Server }

const isBun = 'bun' in process.versions
/** Bun and Deno have HTTP servers of their own, which need their own `close`. */
const isNodejs = !(isBun || 'deno' in process.versions)

const SENDING_POLL_MS = 10
const REQUESTS = 'http.server.request.start'
const SOCKETS = 'net.server.socket'
const STREAMS = 'http2.server.stream.created'

/**
 * Reports the HTTP/1 requests of servers, including requests for which a server emits no `request`
 * event.
 * @returns a function that stops watching
 */
export function watchRequests(
  connections: Connections,
  isWatched: (server: unknown) => boolean = () => true,
): () => void {
  const add = (message: unknown): void => {
    const { request, response, server } = message as {
      request: IncomingMessage
      response: ServerResponse
      server: unknown
    }
    if (isWatched(server)) connections.addRequest(request, response)
  }
  subscribe(REQUESTS, add)
  return () => void unsubscribe(REQUESTS, add)
}

/**
 * Whether the value is a Node server. Frameworks and WebSocket servers have some of these methods,
 * but not all.
 */
export function isServer(given: unknown): given is Server {
  const methods = ['listen', 'close', 'address', 'prependListener']
  return methods.every((name) => typeof Reflect.get(Object(given), name) === 'function')
}

/** A framework's application, such as Fastify. */
interface Application {
  readonly server: Server
  /** The addresses of all its servers. */
  addresses?(): readonly unknown[]
}

/** The application's servers of node:net, tls, http, https and http2. */
export class Servers {
  readonly connections = new Connections()
  private readonly all = new Set<Server>()
  private readonly applications = new Set<Application>()
  private readonly sessions = new Set<Http2Session>()
  private isClosed = false
  private stopRequests: (() => void) | undefined

  get size(): number {
    return this.all.size
  }

  add(server: Server): void {
    if (this.all.has(server)) return
    this.all.add(server)
    const { connections } = this
    // Also watch the diagnostics channel for requests. A request with `Expect: 100-continue` may go
    // to a `checkContinue` listener, and the server then emits no `request` event.
    this.stopRequests ??= watchRequests(connections, (each) => this.isWatched(each as Server))
    server.prependListener('connection', (socket: Socket) => this.addConnection(server, socket))
    server.prependListener('secureConnection', (socket: Socket & { alpnProtocol?: unknown }) =>
      connections.addSocket(socket, socket.alpnProtocol === 'h2'),
    )
    const onRequest = (request: unknown, response: unknown): void => {
      if ((request as IncomingMessage).httpVersionMajor < 2) {
        connections.addRequest(request as IncomingMessage, response as ServerResponse)
      } else
        connections.addHttp2Request(request as Http2ServerRequest, response as Http2ServerResponse)
    }
    // Adding a `request` listener would turn on the compatibility API of an HTTP/2 server that does
    // not use it. So we add ours only after the application has added one.
    let hearsRequests = false
    const hearRequests = (): void => {
      if (hearsRequests || (isHttp2(server) && server.listenerCount('request') === 0)) return
      hearsRequests = true
      server.prependListener('request', onRequest)
    }
    hearRequests()
    server.prependListener('session', (session: Http2Session) => this.addSession(session))
    server.prependListener('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      hearRequests()
      connections.addStream(stream, headers)
      // The session may have been opened before we knew its server.
      if (stream.session !== undefined) this.addSession(stream.session)
    })
  }

  addApplication(application: Application): void {
    if (this.applications.size === 0) {
      subscribe(SOCKETS, this.findBySocket)
      subscribe(STREAMS, this.findByStream)
    }
    this.applications.add(application)
    this.add(application.server)
  }

  stopWatching(): void {
    this.stopRequests?.()
    unsubscribe(SOCKETS, this.findBySocket)
    unsubscribe(STREAMS, this.findByStream)
  }

  /** Stops accepting connections. Open connections keep working. */
  stopListening(): void {
    this.isClosed = true
    // Try again later, because Bun's `close` cuts off a response that has ended but is still being
    // sent.
    if (isBun && this.connections.isSending) {
      realTimers.setTimeout(() => this.stopListening(), SENDING_POLL_MS).unref()
      return
    }
    for (const server of this.all) {
      if (!server.listening) continue
      // Use net.Server's `close`. HTTP's version also destroys connections that it considers idle,
      // even if their next request is in flight or their response is still being sent.
      if (isNodejs && server instanceof Server) Server.prototype.close.call(server)
      else server.close()
    }
    for (const session of this.sessions) session.close()
  }

  /**
   * Asks every client to close its connection. Idle connections are closed first, so that no new
   * request can arrive on them and go unanswered.
   */
  endConnections(): void {
    for (const server of this.all) (server as Partial<HttpServer>).closeIdleConnections?.()
    this.connections.end()
  }

  /**
   * Fastify opens a server for each address of `localhost`, which is its default host, and exposes
   * only the first. So we add a further server at its first connection or request, if an
   * application lists its address.
   */
  private isWatched(server: Server): boolean {
    if (this.all.has(server)) return true
    const isListed = [...this.applications]
      .flatMap((each) => (typeof each.addresses === 'function' ? each.addresses() : []))
      .some((address) => isDeepStrictEqual(address, server.address()))
    if (!isListed) return false
    this.add(server)
    if (this.isClosed) this.stopListening()
    return true
  }

  /** Finds a server by a new connection, since `REQUESTS` reports neither HTTP/2 nor upgrades. */
  private readonly findBySocket = (message: unknown): void => {
    const { socket } = message as { socket: Socket }
    const { server } = socket
    if (server && this.isWatched(server)) this.addConnection(server, socket)
  }

  /**
   * Finds a server by a request on an HTTP/2 session that was opened earlier. The server emits
   * `stream` only after this call, so our listener still gets that request.
   */
  private readonly findByStream = (message: unknown): void => {
    const { stream } = message as { stream: ServerHttp2Stream }
    // A session from `performServerHandshake` has no server.
    const server = (stream.session as ServerHttp2Session | undefined)?.server
    if (server !== undefined) this.isWatched(server)
  }

  private addConnection(server: Server, socket: Socket): void {
    // On Bun, `stopListening` has to wait until no response is being sent. Refuse new connections
    // meanwhile, because new downloads would prolong that wait.
    if (isBun && this.isClosed) socket.destroy()
    else this.connections.addSocket(socket, 'setSecureContext' in server || isHttp2(server))
  }

  private addSession(session: Http2Session): void {
    if (this.sessions.has(session)) return
    this.sessions.add(session)
    session.once('close', () => this.sessions.delete(session))
    if (this.isClosed) session.close()
  }
}

function isHttp2(server: Server): boolean {
  return 'updateSettings' in server
}
