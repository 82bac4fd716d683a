import { connect, createServer, type NetConnectOpts, type Server, type Socket } from 'node:net'
import { performance } from 'node:perf_hooks'
import { systemClock } from '../../clock.ts'
import { isError } from '../../kinds.ts'
import { endpointText } from '../../transport/address.ts'
import { listen } from '../../transport/bind.ts'
import { systemCode } from '../../transport/errors.ts'
import type { LinkLimits } from '../limits.ts'
import type { LinkSockets } from './environment.ts'
import { commonHandshake, OWN_HANDSHAKES } from './handshakes.ts'
import { type LinkSecret, PREAMBLE_BYTES, readPreamble, writePreamble } from './preamble.ts'
import { readFirst } from './read-first.ts'
import type { LinkSecrets } from './secrets.ts'
import { SocketPipe, watchTurns } from './socket-pipe.ts'
import { encryptIncoming, encryptOutgoing } from './tls.ts'

const BUSY_SHARE = 0.9

/** Counts the incoming connections that were closed before they could become links, by reason. */
export interface LinkPortCounters {
  /**
   * Connections whose first bytes (the preamble) did not prove this cluster's gossip key and label,
   * or requested a TLS handshake that we cannot start.
   */
  strangers: number
  /** Connections that did not send their first bytes (the preamble) in time. */
  silent: number
  /** Connections that were closed to make room for newer ones. */
  crowdedOut: number
}

/**
 * Listens for link connections, and dials them. Until an incoming connection has proved the gossip
 * key, it costs only a bare socket, and the oldest such connection is closed if there are too many.
 */
export class LinkPort implements LinkSockets {
  readonly counters: LinkPortCounters = { strangers: 0, silent: 0, crowdedOut: 0 }
  private readonly server = this.newServer(false)
  /** The Unix socket listener, for processes on the same machine. */
  private readonly unixSocketServer = this.newServer(true)
  private readonly secrets: LinkSecrets
  private readonly limits: LinkLimits
  /**
   * The connections that have not yet proved the gossip key with their first bytes, oldest first.
   * Once there are `limits.unproven` of them, a new connection closes the oldest.
   */
  private readonly unproven = new Set<Socket>()
  /** The connections that are in their TLS handshake. At most `limits.handshakes`. */
  private readonly handshakes = new Set<Socket>()
  private readonly open = new Set<Socket>()
  private accepted: (pipe: SocketPipe) => void = () => undefined

  constructor(secrets: LinkSecrets, limits: LinkLimits) {
    this.secrets = secrets
    this.limits = limits
  }

  /** Resolves with the port. @throws MemberlistError ERR_ADDRESS_IN_USE, ERR_BIND */
  async listen(host: string, port: number, accepted: (pipe: SocketPipe) => void): Promise<number> {
    this.accepted = accepted
    // Each failed attempt on a port in use leaves a `listening` listener behind.
    this.server.removeAllListeners('listening')
    const bound = await listen(this.server, host, port)
    // Ignore failures to accept, such as a lack of file descriptors. The server keeps listening.
    this.server.on('error', () => undefined)
    return bound
  }

  /**
   * Also accepts links from this machine on a Unix socket. If that fails, they still come over TCP.
   */
  listenOnUnixSocket(host: string, port: number): void {
    const path = unixSocketPath(host, port)
    if (path === undefined) return
    // Without `exclusive`, the primary of node:cluster would listen for us, and PM2 would take that
    // as the sign that this worker is ready.
    this.unixSocketServer.on('error', () => undefined).listen({ path, exclusive: true })
  }

  /**
   * @param attempt selects which of our keys to try, since a peer may not have the newest one yet
   */
  dial(
    host: string,
    port: number,
    attempt: number,
    done: (pipe: SocketPipe | undefined, errorCode?: string) => void,
    handshake = OWN_HANDSHAKES.lowest,
  ): void {
    const { offered } = this.secrets
    const secret = offered[attempt % offered.length]
    const { greetingMs } = this.limits
    const dialTcp = (): void => {
      this.dialBy({ host, port, noDelay: true }, greetingMs, secret, handshake, done)
    }
    const onUnixSocketDialed = (pipe: SocketPipe | undefined): void =>
      pipe ? done(pipe) : dialTcp()
    const path = unixSocketPath(host, port)
    if (path === undefined) dialTcp()
    else this.dialBy({ path }, greetingMs / 4, secret, handshake, onUnixSocketDialed)
  }

  private dialBy(
    address: NetConnectOpts,
    withinMs: number,
    secret: LinkSecret,
    handshake: number,
    done: (pipe: SocketPipe | undefined, errorCode?: string) => void,
  ): void {
    const socket = connect(address)
    this.hold(socket)
    let isDone = false
    let errorCode: string | undefined
    const finish = (connected: Socket | undefined, name?: string): void => {
      if (isDone) return
      isDone = true
      if (connected === undefined) socket.destroy()
      const keyId = secret.keyId.toString('hex')
      done(
        connected &&
          new SocketPipe(connected, keyId, name, socket, staysOnMachine(socket, 'path' in address)),
        errorCode,
      )
    }
    const fail = (error?: unknown): void => {
      if (isError(error)) errorCode = systemCode(error)
      finish(undefined)
    }
    const before = performance.eventLoopUtilization()
    socket.setTimeout(withinMs).on('timeout', () => {
      const { active, utilization } = performance.eventLoopUtilization(before)
      // The reply may have arrived while our own thread was blocked, so in that case wait again.
      const wasBusy = utilization > BUSY_SHARE && active < this.limits.slowGreetingMs
      if (wasBusy && !isDone) socket.setTimeout(withinMs)
      else fail()
    })
    socket.on('error', fail)
    socket.once('close', fail)
    // The TLS handshake follows our first bytes (the preamble) immediately, so the preamble costs
    // no extra round trip.
    socket.write(writePreamble(secret, handshake))
    if (secret.credentials === undefined) {
      socket.once('connect', () => finish(socket))
      return
    }
    try {
      const encrypted = encryptOutgoing(socket, secret.credentials, handshake, (name) => {
        finish(name === undefined ? undefined : encrypted, name)
      })
      encrypted.on('error', fail)
      encrypted.once('close', fail)
    } catch {
      // Starting TLS throws if the machine's security policy forbids an algorithm. Treat that as a
      // failed dial.
      socket.destroy()
    }
  }

  /** Closes the listener and every connection. */
  async close(): Promise<void> {
    const closed = [this.server, this.unixSocketServer].map(
      (server) => new Promise<void>((resolve) => server.close(() => resolve())),
    )
    for (const socket of this.open) socket.destroy()
    await Promise.all(closed)
  }

  private newServer(isUnixSocket: boolean): Server {
    return createServer((socket) =>
      this.admit(socket, staysOnMachine(socket, isUnixSocket)),
    ).unref()
  }

  private hold(socket: Socket): void {
    watchTurns()
    this.open.add(socket)
    socket.once('close', () => this.open.delete(socket))
  }

  private admit(socket: Socket, isLocal: boolean): void {
    const { limits, unproven, counters } = this
    this.hold(socket)
    socket.on('error', () => undefined)
    socket.setTimeout(limits.preambleMs, () => {
      if (unproven.has(socket)) counters.silent++
      socket.destroy()
    })
    readFirst(socket, PREAMBLE_BYTES, (preamble) => {
      unproven.delete(socket)
      // Clear the preamble's timeout. TLS traffic does not reset it, so it would close the link.
      socket.setTimeout(0)
      const proven = readPreamble(preamble, this.secrets.accepted)
      if (proven !== undefined && this.encrypt(socket, proven.secret, proven.handshake, isLocal))
        return
      counters.strangers++
      socket.destroy()
    })
    this.addBounded(unproven, limits.unproven, socket)
  }

  /**
   * Starts TLS if there is a key. Returns false if we do not support the requested kind of
   * handshake, or cannot start it.
   */
  private encrypt(
    socket: Socket,
    { keyId, credentials }: LinkSecret,
    handshake: number,
    isLocal: boolean,
  ): boolean {
    const { handshakes, limits } = this
    const open = (link: Socket, name?: string): void => {
      this.accepted(new SocketPipe(link, keyId.toString('hex'), name, socket, isLocal))
    }
    if (credentials === undefined) {
      open(socket)
      return true
    }
    const asked = { lowest: handshake, highest: handshake }
    if (commonHandshake(OWN_HANDSHAKES, asked) === undefined) return false
    this.addBounded(handshakes, limits.handshakes, socket)
    const cancel = systemClock.after(limits.slowGreetingMs, () => socket.destroy())
    socket.once('close', cancel)
    try {
      // The bytes after the preamble are still in the socket, where TLS reads them.
      encryptIncoming(socket, credentials, handshake, (link, name) => {
        cancel()
        handshakes.delete(socket)
        open(link, name)
      })
      return true
    } catch {
      return false
    }
  }

  /** Adds the socket to the set, and closes the oldest one if there are too many. */
  private addBounded(others: Set<Socket>, max: number, socket: Socket): void {
    others.add(socket)
    socket.once('close', () => others.delete(socket))
    if (others.size <= max) return
    for (const oldest of others) {
      this.counters.crowdedOut++
      // The `close` event comes later, and more sockets may be added before then.
      others.delete(oldest)
      oldest.destroy()
      return
    }
  }
}

/**
 * On Linux, members of one machine use Unix sockets, so TCP from our own address probably comes
 * through a proxy.
 */
function staysOnMachine(socket: Socket, isUnixSocket: boolean): boolean {
  if (process.platform === 'linux') return isUnixSocket
  return socket.remoteAddress === socket.localAddress
}

/** The length of a Unix socket name in the kernel. Zeros up to this length are part of our names. */
const PATH_LENGTH = 108

/**
 * Returns the name of the abstract Unix socket on which the member at this TCP address also
 * listens. Such a socket is twice as fast as TCP. Abstract names exist only on Linux, and are
 * not files. Like the loopback address, they are invisible in other network namespaces.
 */
export function unixSocketPath(host: string, port: number): string | undefined {
  if (process.platform !== 'linux') return undefined
  return `\0hearsay ${endpointText(host, port)}`.padEnd(PATH_LENGTH, '\0')
}
