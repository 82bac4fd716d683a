import { Buffer } from 'node:buffer'
import type { Socket } from 'node:net'
import type { RejectionReason } from '../../wire/rejection.ts'
import { isWildcardHost } from '../address.ts'
import { reset } from '../reset.ts'
import type { Endpoint } from '../transport.ts'
import type { Framing } from './framing.ts'
import { tcpLimits } from './limits.ts'
import { remoteOf } from './sockets.ts'

export interface InboundEvents {
  packet(bytes: Uint8Array, from: Endpoint): void
  /** Called when a connection turns out to be a stream. The callee owns the socket from then on. */
  stream(socket: Socket, from: Endpoint): void
  rejected(reason: RejectionReason, from: Endpoint): void
}

interface Connection {
  readonly socket: Socket
  readonly remote: Endpoint
  readonly stopReading: () => void
  /** The unread input is the first `length` bytes of the buffer. */
  buffer: Buffer
  length: number
  /** How long we have waited for the current frame. Undefined while a reused connection is idle. */
  seconds: number | undefined
}

const EMPTY = Buffer.alloc(0)

/** Reads frames from the connections that peers open, within bounded memory and time. */
export class Inbound {
  private readonly connections = new Set<Connection>()
  private readonly framing: Framing
  private readonly events: InboundEvents
  private heldBytes = 0

  constructor(framing: Framing, events: InboundEvents) {
    this.framing = framing
    this.events = events
  }

  accept(socket: Socket): void {
    if (this.connections.size >= tcpLimits.connections) this.evict(({ seconds }) => seconds ?? -1)
    const data = (chunk: Buffer): void => this.receive(connection, chunk)
    const end = (): void => {
      this.read(connection, true)
      this.drop(connection)
    }
    const stopReading = (): unknown => socket.pause().off('data', data).off('end', end)
    const connection: Connection = {
      socket,
      remote: remoteOf(socket),
      stopReading,
      buffer: EMPTY,
      length: 0,
      seconds: 0,
    }
    this.connections.add(connection)
    socket.on('data', data).on('end', end)
    for (const event of ['error', 'close']) socket.on(event, () => this.drop(connection))
  }

  /**
   * Closes the connections that have taken too long to send their current frame. Called once a
   * second.
   */
  tick(): void {
    for (const connection of this.connections) {
      if (connection.seconds === undefined) continue
      if (++connection.seconds > tcpLimits.frameSeconds) this.drop(connection)
    }
  }

  close(): void {
    for (const connection of this.connections) {
      this.release(connection)
      reset(connection.socket)
    }
  }

  private receive(connection: Connection, chunk: Buffer): void {
    const { buffer, length } = connection
    const needed = length + chunk.length
    if (needed > buffer.length)
      this.hold(connection, buffer.subarray(0, length), Math.max(needed, 2 * length))
    connection.length += chunk.copy(connection.buffer, length)
    this.read(connection, false)
    if (connection.length > 0) connection.seconds ??= 0
    while (this.heldBytes > tcpLimits.receivingBytes) this.evict((each) => each.buffer.length)
  }

  private read(connection: Connection, hasEnded: boolean): void {
    const { socket, remote } = connection
    let rest = connection.buffer.subarray(0, connection.length)
    while (this.connections.has(connection)) {
      const frame = this.framing.decode(rest, hasEnded)
      if (frame === undefined) {
        // Move the unread bytes to a new buffer, because the delivered packets still refer to the
        // old buffer.
        if (rest.length < connection.length) this.hold(connection, rest)
        return
      }
      if (typeof frame === 'string') this.drop(connection, frame)
      else if (frame.kind === 'stream') {
        this.release(connection)
        socket.unshift(rest.subarray(frame.length))
        this.events.stream(socket, remote)
      } else {
        rest = rest.subarray(frame.length)
        connection.seconds = undefined
        this.events.packet(frame.packet, senderOf(frame.from, remote))
      }
    }
  }

  private hold(connection: Connection, bytes: Buffer, capacity = bytes.length): void {
    this.heldBytes += capacity - connection.buffer.length
    connection.buffer = Buffer.alloc(capacity)
    connection.length = bytes.copy(connection.buffer)
  }

  private evict(cost: (connection: Connection) => number): void {
    const worst = [...this.connections].reduce((a, b) => (cost(b) > cost(a) ? b : a))
    this.drop(worst, 'overload')
  }

  private drop(connection: Connection, reason?: RejectionReason): void {
    if (!this.connections.has(connection)) return
    if (reason !== undefined || connection.length > 0)
      this.events.rejected(reason ?? 'truncated', connection.remote)
    this.release(connection)
    connection.socket.destroy()
  }

  private release(connection: Connection): void {
    this.connections.delete(connection)
    connection.stopReading()
    this.hold(connection, EMPTY)
  }
}

/**
 * Returns a packet's sender. Alertmanager puts its bind address into each packet, which is a
 * wildcard by default. A wildcard is therefore replaced with the connection's remote host.
 */
function senderOf(named: Endpoint, remote: Endpoint): Endpoint {
  return isWildcardHost(named.host) ? { host: remote.host, port: named.port } : named
}
