import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { MemberlistError } from '../errors.ts'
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

/** A connection: over TCP, or in memory. It emits `connect` once there is one, or `error`. */
export type Connecting = Duplex &
  Partial<Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'>>

/**
 * The streams of a transport: those that peers open, and our own. `maxStreams` limits the former;
 * the callers limit our own. Every stream has a deadline, so it ends even if the peer goes silent or
 * a handler forgets it.
 */
export class Streams {
  private readonly settings: StreamSettings
  private readonly counters: TransportCounters
  private readonly connect: (to: Endpoint) => Connecting
  private readonly streams = new Set<SocketStream>()
  private readonly dialling = new Set<(error: MemberlistError) => void>()
  private handler: Pick<TransportHandler, 'stream'> | undefined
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

  start(handler: Pick<TransportHandler, 'stream'>): void {
    this.handler = handler
  }

  /** A peer has connected. If it was quicker to disconnect, it has no address any more. */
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

  /** When the attempt ends, no socket, timer or listener for the signal is left over. */
  dial(to: Endpoint, { timeoutMs, signal }: DialOptions): Promise<StreamConnection> {
    const doing = `Dialling ${endpointText(to.host, to.port)}`
    if (this.closed !== undefined) return Promise.reject(closedError(doing))
    if (signal?.aborted) return Promise.reject(abortedError(signal, doing))
    if (!isDialable(to)) return Promise.reject(addressError(to))
    return new Promise((resolve, reject) => {
      const socket = this.connect(to)
      const settle = (): void => {
        clearTimeout(timer)
        signal?.removeEventListener('abort', aborted)
        this.dialling.delete(fail)
      }
      const fail = (error: MemberlistError): void => {
        settle()
        socket.destroy()
        reject(error)
      }
      const aborted = (): void => fail(abortedError(signal, doing))
      const timer = setTimeout(() => fail(timeoutError(to, timeoutMs)), timeoutMs)
      signal?.addEventListener('abort', aborted)
      this.dialling.add(fail)
      // Stays, since a socket that was given up may still emit an error.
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

  /** Breaks everything off, and resolves when it is released. */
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
 * TCP can connect a socket to itself: if nobody listens on a local port, and the system chooses
 * just that port for our side. A restarted peer would then find its port taken.
 */
export function isConnectedToItself(socket: Connecting): boolean {
  const { localPort, remotePort, localAddress, remoteAddress } = socket
  return localPort !== undefined && localPort === remotePort && localAddress === remoteAddress
}
