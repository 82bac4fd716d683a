import type { Socket } from 'node:net'
import { endpointText } from '../address.ts'
import { systemCode } from '../errors.ts'
import { isConnectedToItself } from '../streams.ts'
import type { Endpoint } from '../transport.ts'
import { tcpLimits } from './limits.ts'
import type { Sockets } from './sockets.ts'

interface Peer {
  readonly to: Endpoint
  /** The queued frames. The first frame stays in the queue while it is being written. */
  readonly frames: Uint8Array[]
  bytes: number
  socket: Socket | undefined
  isBusy: boolean
}

/**
 * A connection's deadlines, in ticks of one second. The connection is replaced at `retireAt`, and
 * its current operation times out at `failAt`.
 */
interface Deadlines {
  readonly retireAt: number
  failAt: number
}

/**
 * Sends framed packets, in order for each peer. A slow peer delays only its own packets. If a
 * connection fails, the packets queued for it are lost, as they could be with UDP.
 */
export class Outbound {
  private readonly peers = new Map<string, Peer>()
  private readonly connections = new Map<Socket, Deadlines>()
  private readonly sockets: Sockets
  private readonly lost: (code: string) => void
  private readonly reusesConnections: boolean
  private isClosing = false
  private queuedBytes = 0
  private ticks = 0
  private emptied = (): void => undefined

  constructor(sockets: Sockets, reusesConnections: boolean, lost: (code: string) => void) {
    this.sockets = sockets
    this.reusesConnections = reusesConnections
    this.lost = lost
  }

  send(frame: Uint8Array, to: Endpoint): void {
    const key = endpointText(to.host, to.port)
    const peer = this.peers.get(key) ?? {
      to,
      frames: [],
      bytes: 0,
      socket: undefined,
      isBusy: false,
    }
    const isFull =
      peer.frames.length >= tcpLimits.queuedPackets ||
      peer.bytes + frame.length > tcpLimits.queuedBytesPerPeer ||
      this.queuedBytes + frame.length > tcpLimits.queuedBytes
    if (isFull) {
      this.lost('ENOBUFS')
      return
    }
    this.peers.set(key, peer)
    peer.frames.push(frame)
    this.account(peer, frame.length)
    this.advance(peer)
  }

  /** Times out stuck connections, and replaces old connections. Called once a second. */
  tick(): void {
    this.ticks++
    for (const [socket, { failAt }] of this.connections) {
      if (this.ticks > failAt)
        socket.destroy(Object.assign(new Error('Timed out'), { code: 'ETIMEDOUT' }))
    }
    for (const peer of this.peers.values()) this.advance(peer)
  }

  async close(): Promise<void> {
    this.isClosing = true
    for (const peer of this.peers.values()) this.advance(peer)
    if (this.connections.size === 0) return
    const timer = setTimeout(() => {
      for (const socket of this.connections.keys()) socket.destroy()
    }, tcpLimits.flushMs)
    await new Promise<void>((resolve) => (this.emptied = resolve))
    clearTimeout(timer)
  }

  private advance(peer: Peer): void {
    if (peer.isBusy) return
    const { socket, frames } = peer
    const deadlines = socket && this.connections.get(socket)
    if (socket === undefined || deadlines === undefined) {
      if (frames.length > 0 && this.connections.size < tcpLimits.connections) this.connect(peer)
      else this.forget(peer, 'ENOBUFS')
      return
    }
    const isRetired = this.ticks >= deadlines.retireAt || (this.isClosing && frames.length === 0)
    const hasWork = isRetired || frames.length > 0
    deadlines.failAt = hasWork ? this.ticks + tcpLimits.frameSeconds : Number.POSITIVE_INFINITY
    if (isRetired) this.retire(peer, socket)
    else if (hasWork) this.write(peer, socket)
  }

  /**
   * Writes one frame at a time, because Alertmanager loses a frame if it shares a TLS record with
   * another frame.
   */
  private write(peer: Peer, socket: Socket): void {
    peer.isBusy = true
    socket.write(peer.frames[0], (error) => {
      if (error || socket.destroyed) return
      this.account(peer, -(peer.frames.shift()?.length ?? 0))
      peer.isBusy = false
      if (this.reusesConnections) this.advance(peer)
      else this.retire(peer, socket)
    })
  }

  /**
   * Ends our side of a connection, and leaves it to the peer to close. If we closed it first, a TCP
   * reset could discard data that the peer has not read yet.
   */
  private retire(peer: Peer, socket: Socket): void {
    socket.end()
    peer.socket = undefined
    this.advance(peer)
  }

  private connect(peer: Peer): void {
    const socket = this.sockets.connect(peer.to, () => {
      if (isConnectedToItself(socket)) socket.destroy()
      peer.isBusy = false
      this.advance(peer)
    })
    peer.socket = socket
    peer.isBusy = true
    this.connections.set(socket, {
      retireAt: this.ticks + tcpLimits.reuseSeconds,
      failAt: this.ticks + tcpLimits.frameSeconds,
    })
    const end = (error?: Error): void => {
      socket.destroy()
      if (peer.socket === socket) this.forget(peer, error ? systemCode(error) : 'ECONNRESET')
    }
    socket.on('error', end).on('end', end).resume()
    socket.on('close', () => {
      end()
      this.connections.delete(socket)
      if (this.connections.size === 0) this.emptied()
    })
  }

  /** Removes a peer, and counts its queued packets as lost with this error code. */
  private forget(peer: Peer, code: string): void {
    while (peer.frames.pop() !== undefined) this.lost(code)
    this.account(peer, -peer.bytes)
    peer.socket = undefined
    this.peers.delete(endpointText(peer.to.host, peer.to.port))
  }

  private account(peer: Peer, bytes: number): void {
    peer.bytes += bytes
    this.queuedBytes += bytes
  }
}
