import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { MemberlistError } from '../errors.ts'
import { onAbort } from '../on-abort.ts'
import { endpointText } from './address.ts'
import type { TransportCounters } from './counters.ts'
import {
  abortedError,
  addressError,
  closedError,
  isDialable,
  timeoutError,
  unreachableError,
} from './errors.ts'
import { reset } from './reset.ts'
import { SocketStream } from './socket-stream.ts'
import type { DialOptions, Endpoint, StreamConnection, TransportHandler } from './transport.ts'

export interface StreamSettings {
  /** How many streams peers may have open. Further ones are closed at once and counted. */
  readonly maxStreams: number
  /** The deadline that each stream starts with, in milliseconds. */
  readonly streamTimeoutMs: number
  /** The event after which a dialled connection can be used. Default `connect`. */
  readonly readyEvent?: string | undefined
}

/** A TCP or in-memory socket that is connecting. It emits either `connect` or `error`. */
export type Connecting = Duplex &
  Partial<Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'>>

/**
 * Manages a transport's incoming and outgoing streams. `maxStreams` limits the incoming streams,
 * and callers limit the outgoing streams. Every stream has a deadline, so it ends even if the peer
 * goes silent or a handler forgets to close it.
 */
export class Streams {
  private readonly settings: StreamSettings
  private readonly counters: TransportCounters
  private readonly connect: (to: Endpoint) => Connecting
  private readonly streams = new Set<SocketStream>()
  private readonly dialling = new Set<(error: MemberlistError) => void>()
  private handler: Pick<TransportHandler, 'stream' | 'warn'> | undefined
  private readonly inbound = new Set<Duplex>()
  private emptied = (): void => undefined
  private closed: Promise<void> | undefined

  constructor(
    settings: StreamSettings,
    counters: TransportCounters,
    connect: (to: Endpoint) => Connecting,
  ) {
    this.settings = settings
    this.counters = counters
    this.connect = connect
  }

  start(handler: Pick<TransportHandler, 'stream' | 'warn'>): void {
    this.handler = handler
  }

  /** @internal Passes a warning from the listening socket to the handler, from `start` on. */
  readonly warn = (text: string): void => this.handler?.warn?.(text)

  /**
   * Accepts an incoming connection. `host` and `port` are undefined if the peer has already hung
   * up.
   */
  accept(socket: Duplex, host: string | undefined, port: number | undefined): void {
    const isFull = this.inbound.size >= this.settings.maxStreams
    if (this.handler === undefined || isFull || host === undefined || port === undefined) {
      this.counters.streamsRefused++
      socket.on('error', () => undefined)
      if (isFull) reset(socket)
      else socket.destroy()
      return
    }
    this.counters.streamsIn++
    const uncount = (): void => void this.inbound.delete(socket)
    this.inbound.add(socket)
    socket.on('close', uncount)
    const stream = this.adopt(socket, { host, port })
    this.handler.stream(Object.assign(stream, { exemptFromLimit: uncount }))
  }

  /** Opens a stream. A failed attempt leaves no socket, timer or abort listener behind. */
  dial(to: Endpoint, { timeoutMs, signal }: DialOptions): Promise<StreamConnection> {
    const doing = `Dialling ${endpointText(to.host, to.port)}`
    if (this.closed !== undefined) return Promise.reject(closedError(doing))
    if (signal?.aborted) return Promise.reject(abortedError(signal, doing))
    if (!isDialable(to)) return Promise.reject(addressError(to))
    return new Promise((resolve, reject) => {
      const socket = this.connect(to)
      const settle = (): void => {
        clearTimeout(timer)
        unwatch()
        this.dialling.delete(fail)
      }
      const fail = (error: MemberlistError): void => {
        settle()
        socket.destroy()
        reject(error)
      }
      const aborted = (): void => fail(abortedError(signal, doing))
      const timer = setTimeout(() => fail(timeoutError(to, timeoutMs)), timeoutMs)
      const unwatch = onAbort(signal, aborted)
      this.dialling.add(fail)
      // This listener is never removed, since an abandoned socket may still emit an error.
      socket.on('error', (cause) => fail(unreachableError(to, cause)))
      socket.once(this.settings.readyEvent ?? 'connect', () => {
        if (isConnectedToItself(socket)) {
          socket.destroy(Object.assign(new Error('Connected to itself'), { code: 'ECONNREFUSED' }))
          return
        }
        settle()
        this.counters.streamsOut++
        resolve(this.adopt(socket, to))
      })
    })
  }

  /** Fails all dials and streams, and resolves when the streams' sockets are closed. */
  close(): Promise<void> {
    this.closed ??= this.release()
    return this.closed
  }

  private async release(): Promise<void> {
    for (const fail of this.dialling) fail(closedError('Dialling'))
    for (const stream of this.streams) stream.fail(closedError('The stream broke off'))
    if (this.streams.size > 0) await new Promise<void>((resolve) => (this.emptied = resolve))
  }

  private adopt(socket: Duplex, { host, port }: Endpoint): SocketStream {
    const isInbound = this.inbound.has(socket)
    const { streamTimeoutMs } = this.settings
    const stream = new SocketStream(socket, { host, port }, streamTimeoutMs, isInbound)
    this.streams.add(stream)
    this.counters.streamsOpen++
    socket.on('close', () => {
      this.streams.delete(stream)
      this.counters.streamsOpen--
      if (this.streams.size === 0) this.emptied()
    })
    return stream
  }
}

/**
 * Detects a TCP self-connection. It happens when we dial a closed local port, and the system picks
 * that same port as our source port. A restarted peer would then find its port taken.
 */
export function isConnectedToItself(socket: Connecting): boolean {
  const { localPort, remotePort, localAddress, remoteAddress } = socket
  return localPort !== undefined && localPort === remotePort && localAddress === remoteAddress
}
