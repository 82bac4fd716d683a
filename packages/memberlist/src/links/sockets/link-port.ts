import { connect, createServer, type NetConnectOpts, type Server, type Socket } from 'node:net'
import { performance } from 'node:perf_hooks'
import { systemClock } from '../../clock.ts'
import { endpointText } from '../../transport/address.ts'
import { listen } from '../../transport/bind.ts'
import type { LinkLimits } from '../limits.ts'
import type { LinkSockets } from './environment.ts'
import { commonHandshake, OWN_HANDSHAKES } from './handshakes.ts'
import { type LinkSecret, PREAMBLE_BYTES, readPreamble, writePreamble } from './preamble.ts'
import { readFirst } from './read-first.ts'
import type { LinkSecrets } from './secrets.ts'
import { SocketPipe, watchTurns } from './socket-pipe.ts'
import { encryptIncoming, encryptOutgoing } from './tls.ts'

const BUSY_SHARE = 0.9

/** Why connections were closed before they could become links. */
export interface LinkPortCounters {
  /** What came first was no preamble of this cluster. */
  strangers: number
  /** No preamble came in time. */
  silent: number
  /** Others needed the place. */
  crowdedOut: number
}

/**
 * Where links come in and go out. A connection that has not proved the gossip key costs a bare
 * socket and nothing else, and gives way to a newer one when there are too many.
 */
export class LinkPort implements LinkSockets {
  readonly counters: LinkPortCounters = { strangers: 0, silent: 0, crowdedOut: 0 }
  private readonly server = this.newServer()
  /** For processes on the same machine. */
  private readonly nearServer = this.newServer()
  private readonly secrets: LinkSecrets
  private readonly limits: LinkLimits
  /** Connections whose preamble has not come, the oldest first. Bound: `limits.unproven`. */
  private readonly unproven = new Set<Socket>()
  /** Those that are being encrypted. Bound: `limits.handshakes`. */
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
    // Each attempt at a taken port leaves one behind.
    this.server.removeAllListeners('listening')
    const bound = await listen(this.server, host, port)
    // Accepting fails for want of file descriptors; the listener stays.
    this.server.on('error', () => undefined)
    return bound
  }

  /** Takes links from the same machine without TCP, too. Where that fails, they come by TCP. */
  listenNear(host: string, port: number): void {
    const path = nearPath(host, port)
    if (path === undefined) return
    // Else the primary of node:cluster listens for us, and PM2 takes that for a worker that is ready.
    this.nearServer.on('error', () => undefined).listen({ path, exclusive: true })
  }

  /** @param attempt which of our keys to try: a peer may not have the newest yet */
  dial(
    host: string,
    port: number,
    attempt: number,
    done: (pipe: SocketPipe | undefined) => void,
    handshake = OWN_HANDSHAKES.lowest,
  ): void {
    const { offered } = this.secrets
    const secret = offered[attempt % offered.length]
    const { greetingMs } = this.limits
    const dialFar = (): void => {
      this.dialBy({ host, port, noDelay: true }, greetingMs, secret, handshake, done)
    }
    const doneNear = (pipe: SocketPipe | undefined): void => (pipe ? done(pipe) : dialFar())
    const path = nearPath(host, port)
    if (path === undefined) dialFar()
    else this.dialBy({ path }, greetingMs / 4, secret, handshake, doneNear)
  }

  private dialBy(
    address: NetConnectOpts,
    withinMs: number,
    secret: LinkSecret,
    handshake: number,
    done: (pipe: SocketPipe | undefined) => void,
  ): void {
    const socket = connect(address)
    this.hold(socket)
    let isDone = false
    const finish = (connected: Socket | undefined, name?: string): void => {
      if (isDone) return
      isDone = true
      if (connected === undefined) socket.destroy()
      done(connected && new SocketPipe(connected, secret.keyId.toString('hex'), name))
    }
    const fail = (): void => finish(undefined)
    const before = performance.eventLoopUtilization()
    socket.setTimeout(withinMs).on('timeout', () => {
      const { active, utilization } = performance.eventLoopUtilization(before)
      // The answer may have come while our own thread was blocked.
      const wasBusy = utilization > BUSY_SHARE && active < this.limits.slowGreetingMs
      if (wasBusy && !isDone) socket.setTimeout(withinMs)
      else fail()
    })
    socket.on('error', fail)
    socket.once('close', fail)
    // The handshake does not wait for an answer to the preamble: it costs no round trip.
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
      // The machine's policy may forbid an algorithm. The link is then reported as unreachable.
      socket.destroy()
    }
  }

  /** Closes the listener and every connection. */
  async close(): Promise<void> {
    const closed = [this.server, this.nearServer].map(
      (server) => new Promise<void>((resolve) => server.close(() => resolve())),
    )
    for (const socket of this.open) socket.destroy()
    await Promise.all(closed)
  }

  private newServer(): Server {
    return createServer((socket) => this.admit(socket)).unref()
  }

  private hold(socket: Socket): void {
    watchTurns()
    this.open.add(socket)
    socket.once('close', () => this.open.delete(socket))
  }

  private admit(socket: Socket): void {
    const { limits, unproven, counters } = this
    this.hold(socket)
    socket.on('error', () => undefined)
    socket.setTimeout(limits.preambleMs, () => {
      if (unproven.has(socket)) counters.silent++
      socket.destroy()
    })
    readFirst(socket, PREAMBLE_BYTES, (preamble) => {
      unproven.delete(socket)
      // It was for the preamble. Below TLS it would never be reset, and would close every quiet link.
      socket.setTimeout(0)
      const proven = readPreamble(preamble, this.secrets.accepted)
      if (proven !== undefined && this.encrypt(socket, proven.secret, proven.handshake)) return
      counters.strangers++
      socket.destroy()
    })
    this.wait(unproven, limits.unproven, socket)
  }

  /** Returns false if that handshake is not possible here. */
  private encrypt(socket: Socket, { keyId, credentials }: LinkSecret, handshake: number): boolean {
    const { handshakes, limits } = this
    const open = (link: Socket, name?: string): void => {
      this.accepted(new SocketPipe(link, keyId.toString('hex'), name))
    }
    if (credentials === undefined) {
      open(socket)
      return true
    }
    const asked = { lowest: handshake, highest: handshake }
    if (commonHandshake(OWN_HANDSHAKES, asked) === undefined) return false
    this.wait(handshakes, limits.handshakes, socket)
    const cancel = systemClock.after(limits.slowGreetingMs, () => socket.destroy())
    socket.once('close', cancel)
    try {
      // What waits behind the preamble stays in the socket, and is read by TLS.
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
  private wait(others: Set<Socket>, most: number, socket: Socket): void {
    others.add(socket)
    socket.once('close', () => others.delete(socket))
    if (others.size <= most) return
    for (const oldest of others) {
      this.counters.crowdedOut++
      oldest.destroy()
      return
    }
  }
}

/** The length of such a name in the kernel. Node 20 fills it up with zeros, later ones do not. */
const PATH_LENGTH = 108

/**
 * The name of a socket that reaches the same listener without TCP, which takes half the time. Linux
 * keeps these names apart from files. A process in another network namespace does not see them, just as
 * it does not reach our loopback address.
 */
export function nearPath(host: string, port: number): string | undefined {
  if (process.platform !== 'linux') return undefined
  return `\0hearsay ${endpointText(host, port)}`.padEnd(PATH_LENGTH, '\0')
}
