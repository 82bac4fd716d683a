import { connect, createServer, isIP, type Server, type Socket } from 'node:net'
import type tls from 'node:tls'
import { nodeTls } from '../../builtins.ts'
import { unmappedHost } from '../address.ts'
import { systemCode } from '../errors.ts'
import type { Endpoint } from '../transport.ts'
import {
  type Credentials,
  clientProblem,
  loadCredentials,
  type TlsOptions,
  tlsProblem,
} from './certificates.ts'
import { tcpLimits } from './limits.ts'

const SOCKET_OPTIONS = { allowHalfOpen: true, noDelay: true }
/**
 * Alertmanager keeps idle connections open forever, so we cannot time them out. TCP keep-alive lets
 * us detect that the peer's machine has died.
 */
const SERVER_OPTIONS = { ...SOCKET_OPTIONS, keepAlive: true, keepAliveInitialDelay: 60_000 }

/** Makes and accepts connections, with or without TLS. */
export interface Sockets {
  readonly isCertificateExpired: boolean
  /** Creates the listener, which the caller binds and closes. Called once. */
  serve(events: SocketEvents): Server
  /** Calls `ready` once the peer is connected and authenticated. */
  connect(to: Endpoint, ready: () => void): Socket
  /** Reloads the certificate files. */
  reload(): Promise<void>
  /** Aborts the handshakes that are in progress. */
  close(): void
}

export interface SocketEvents {
  accepted(socket: Socket): void
  refused(): void
  warn(text: string, host: string): void
}

export function remoteOf({ remoteAddress = '', remotePort = 0 }: Socket): Endpoint {
  return { host: unmappedHost(remoteAddress), port: remotePort }
}

export const plainSockets: Sockets = {
  isCertificateExpired: false,
  serve: (events) => createServer(SERVER_OPTIONS, (socket) => events.accepted(socket)),
  connect: ({ host, port }, ready) => connect({ host, port, ...SOCKET_OPTIONS }, ready),
  reload: () => Promise.resolve(),
  close: () => undefined,
}

type ServerVersions = Pick<tls.SecureContextOptions, 'maxVersion'>

export class TlsSockets implements Sockets {
  private readonly files: TlsOptions
  private readonly versions: ServerVersions
  private readonly server: tls.Server
  /**
   * The raw sockets that are in a handshake, oldest first. They are keyed by address, because
   * nothing else links a raw socket to its TLS socket.
   */
  private readonly handshakes = new Map<string, Socket>()
  private credentials: Credentials
  private events: SocketEvents | undefined

  /** @throws MemberlistError ERR_CONFIG */
  static async open(files: TlsOptions, versions: ServerVersions = {}): Promise<TlsSockets> {
    return new TlsSockets(files, versions, await loadCredentials(files))
  }

  private constructor(files: TlsOptions, versions: ServerVersions, credentials: Credentials) {
    this.versions = versions
    this.files = files
    this.credentials = credentials
    this.server = nodeTls().createServer({
      ...SERVER_OPTIONS,
      ...credentials.options,
      ...versions,
      // Drop a client that half-closes during the handshake. `serve` allows half-closing
      // afterwards.
      allowHalfOpen: false,
      handshakeTimeout: tcpLimits.frameSeconds * 1_000,
      requestCert: true,
      // `serve` refuses unauthorized clients itself, because Node would not report the reason.
      rejectUnauthorized: false,
    })
  }

  get isCertificateExpired(): boolean {
    return this.credentials.expiresAt < Date.now()
  }

  serve(events: SocketEvents): Server {
    this.events = events
    const refuse = (socket: Socket, problem: string | undefined): void => {
      this.warn(remoteOf(socket).host, problem)
      events.refused()
      socket.on('error', () => undefined).destroy()
    }
    return this.server
      .on('connection', (raw: Socket) => this.track(raw))
      .on('tlsClientError', (error, socket) => refuse(socket, tlsProblem(systemCode(error))))
      .on('secureConnection', (socket) => {
        this.handshakes.delete(keyOf(socket))
        socket.allowHalfOpen = true
        const problem = clientProblem(socket)
        if (problem === undefined) events.accepted(socket)
        else refuse(socket, problem)
      })
  }

  connect({ host, port }: Endpoint, ready: () => void): Socket {
    const { serverName = host } = this.files
    const options: tls.ConnectionOptions = {
      ...SOCKET_OPTIONS,
      ...(isIP(serverName) === 0 && { servername: serverName }),
      host,
      port,
      secureContext: this.credentials.context,
      rejectUnauthorized: true,
      // Deno matches no IPv6 address that has a zone, such as `%eth0`.
      checkServerIdentity: (_host, certificate) =>
        nodeTls().checkServerIdentity(serverName.split('%')[0], certificate),
    }
    const socket = nodeTls().connect(options, ready).setNoDelay()
    return socket.on('error', (error) => this.warn(host, tlsProblem(systemCode(error))))
  }

  async reload(): Promise<void> {
    const credentials = await loadCredentials(this.files, this.credentials)
    if (credentials !== this.credentials)
      this.server.setSecureContext({ ...credentials.options, ...this.versions })
    this.credentials = credentials
  }

  close(): void {
    for (const raw of this.handshakes.values()) raw.destroy()
  }

  private track(raw: Socket): void {
    const key = keyOf(raw)
    const [[oldestKey, oldest]] = this.handshakes.set(key, raw)
    raw.on('close', () => this.handshakes.get(key) === raw && this.handshakes.delete(key))
    if (this.handshakes.size <= tcpLimits.connections) return
    this.handshakes.delete(oldestKey)
    oldest.destroy()
  }

  private warn(host: string, problem: string | undefined): void {
    if (problem !== undefined)
      this.events?.warn(`TLS with ${host || 'a peer'} failed: ${problem}.`, host)
  }
}

function keyOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`
}
