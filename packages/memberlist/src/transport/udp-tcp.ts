import { connect, createServer } from 'node:net'
import { calls } from '../calls.generated.ts'
import { badSetting } from '../config.ts'
import { unmappedHost } from './address.ts'
import { type Bound, bindSamePort, checkBindAddress, listen } from './bind.ts'
import { createCounters, type TransportCounters } from './counters.ts'
import { reportAcceptErrors } from './descriptors.ts'
import { type StreamSettings, Streams } from './streams.ts'
import type {
  DialOptions,
  Endpoint,
  StreamConnection,
  Transport,
  TransportHandler,
} from './transport.ts'
import { MAX_UDP_PACKET_BYTES, openPacketSocket, type PacketSocket } from './udp.ts'

export interface UdpTcpOptions {
  /** An IP address of this machine, `0.0.0.0`, or `::` for IPv6 and IPv4. */
  readonly host: string
  /** The port to bind. With 0, the transport picks a port that is free for both UDP and TCP. */
  readonly port: number
  /**
   * How many incoming streams may be open. Further streams are closed at once. Default 5,120.
   * `Memberlist` has a separate `maxStreams` setting, which is lower by default. When that setting
   * is exceeded, the member chooses which stream to close.
   */
  readonly maxStreams?: number | undefined
  /** The deadline that each stream starts with. Default 10,000 (Go's LAN `TCPTimeout`). */
  readonly streamTimeoutMs?: number | undefined
}

/**
 * The usual transport: packets over UDP and streams over TCP, on the same port.
 *
 *   sendPacket ──▶ PacketSocket ──▶ UDP ──▶ handler.packet
 *   dial ────────▶ Streams      ──▶ TCP ──▶ handler.stream
 */
export class UdpTcpTransport implements Transport {
  readonly local: Endpoint
  readonly maxPacketBytes = MAX_UDP_PACKET_BYTES
  readonly reportsCrashes = true
  readonly counters: TransportCounters
  private readonly listener: Bound
  private readonly streams: Streams
  private readonly packets: PacketSocket
  private isStarted = false
  private closed: Promise<void> | undefined

  private constructor(
    listener: Bound,
    streams: Streams,
    packets: PacketSocket,
    counters: TransportCounters,
  ) {
    this.local = packets.local
    this.counters = counters
    this.listener = listener
    this.streams = streams
    this.packets = packets
  }

  /**
   * Binds both sockets, or none.
   * @throws MemberlistError ERR_ADDRESS_IN_USE, ERR_BIND, ERR_ADDRESS, ERR_CONFIG
   */
  static async open(options: UdpTcpOptions): Promise<UdpTcpTransport> {
    calls.check('UdpTcpTransport.open', arguments)
    const { host, port } = checkBindAddress(options.host, options.port)
    const counters = createCounters()
    const streams = new Streams(streamSettings(options), counters, (to) =>
      connect({ host: to.host, port: to.port, allowHalfOpen: true, noDelay: true }),
    )
    const [listener, packets] = await bindSamePort(
      port,
      (first) => openListener(host, first, streams, counters),
      (second) => openPacketSocket(host, second, counters),
    )
    return new UdpTcpTransport(listener, streams, packets, counters)
  }

  start(handler: TransportHandler): void {
    if (this.isStarted) throw new Error('A transport can be started only once.')
    this.isStarted = true
    this.streams.start(handler)
    this.packets.start(handler, (error) => {
      void this.close()
      handler.failed(error)
    })
  }

  sendPacket(bytes: Uint8Array, host: string, port: number): boolean {
    return this.packets.send(bytes, host, port)
  }

  dial(to: Endpoint, options: DialOptions): Promise<StreamConnection> {
    return this.streams.dial(to, options)
  }

  drain(): Promise<void> {
    return this.packets.drain()
  }

  /** @internal Closes the UDP socket only. */
  closePackets(): Promise<void> {
    return this.packets.close()
  }

  /** Closes both sockets. Pending operations on streams fail with ERR_CLOSED. */
  close(): Promise<void> {
    this.closed ??= this.release()
    return this.closed
  }

  private async release(): Promise<void> {
    const { listener, streams, packets } = this
    await Promise.all([listener.close(), streams.close(), packets.close()])
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

async function openListener(
  host: string,
  port: number,
  streams: Streams,
  counters: TransportCounters,
): Promise<Bound> {
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    const { remoteAddress, remotePort } = socket
    streams.accept(socket, remoteAddress && unmappedHost(remoteAddress), remotePort)
  })
  const bound = await listen(server, host, port)
  reportAcceptErrors(server, counters, streams.warn)
  const close = (): Promise<void> => new Promise((resolve) => server.close(() => resolve()))
  return { port: bound, close }
}

/** @throws MemberlistError ERR_CONFIG */
export function streamSettings(options: UdpTcpOptions): StreamSettings {
  const { maxStreams = 5_120, streamTimeoutMs = 10_000 } = options
  checkPositive('maxStreams', maxStreams)
  checkPositive('streamTimeoutMs', streamTimeoutMs)
  return { maxStreams, streamTimeoutMs }
}

function checkPositive(name: string, value: number): void {
  if (Number.isSafeInteger(value) && value > 0) return
  throw badSetting(name, value, 'a whole number above 0')
}
