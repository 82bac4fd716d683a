import { Flow } from './flow.ts'
import type { Host, NetworkWorld } from './host.ts'
import type { Line } from './line.ts'

/**
 * Linux retransmits after this time, and doubles the time with each attempt, up to
 * `LONGEST_RETRY_MS`.
 */
const RETRY_MS = 200
const LONGEST_RETRY_MS = 120_000
/** The size of the kernel's send buffer, and of its receive buffer. */
const BUFFER_BYTES = 256 * 1024
/** Writes within this time are sent together as one group of segments, called a flight. */
const SAME_FLIGHT_MS = 1

/** The thread that reads a socket. */
export type SocketReader = Pick<Host, 'whenAwake'>

export interface SocketHandler {
  /** Receives the bytes of one `write` by the peer or, over a slow line, a piece of them. */
  received(bytes: Uint8Array): void
  /** Called when the kernel has accepted all bytes that were waiting. */
  drained(): void
  /** Called when the peer has closed or reset the connection. */
  closed(): void
}

/** The part of a machine that a socket needs. */
export interface SocketOwner {
  readonly index: number
  readonly host: string
  readonly hasPower: boolean
  readonly rejects: 'streams' | 'all' | undefined
  readonly sockets: Set<VirtualSocket>
}

const END = new Uint8Array(0)

/** One end of a TCP connection, with the buffers and retransmissions of a kernel. */
export class VirtualSocket {
  readonly machine: SocketOwner
  peer: VirtualSocket = this
  isOpen = true
  /** Whether a lost segment waits for its retransmission, which holds up all later writes. */
  isRetrying = false
  private readonly world: NetworkWorld
  private readonly reader: SocketReader
  private handler: SocketHandler | undefined
  private readonly flow: Flow
  private readonly unsent: Uint8Array[] = []
  /** When each chunk in `unsent` was written. */
  private readonly writtenAt: number[] = []
  private unsentBytes = 0
  /** The network delay of the segments that are now in flight. */
  private flightMs = 0
  private readonly unread: Uint8Array[] = []
  private unreadBytes = 0
  private wasWindowFull = false
  private isSending = false
  private isForgotten = false

  constructor(world: NetworkWorld, machine: SocketOwner, reader: SocketReader) {
    this.world = world
    this.machine = machine
    this.reader = reader
    this.flow = new Flow(world, {
      line: () => this.line,
      isBlocked: () => this.isRetrying || this.isForgotten || this.peer.unreadBytes >= BUFFER_BYTES,
      crossed: (piece) => this.crossed(piece),
    })
    machine.sockets.add(this)
  }

  /** The written bytes that do not fit into the kernel's send buffer yet. */
  get waitingBytes(): number {
    return Math.max(0, this.flow.bytes + this.unsentBytes - this.sendBufferBytes)
  }

  private get line(): Line | undefined {
    return this.world.network.lineOf(this.machine.index, this.peer.machine.index)
  }

  private get sendBufferBytes(): number {
    return this.line?.sendBufferBytes ?? BUFFER_BYTES
  }

  start(handler: SocketHandler): void {
    this.handler = handler
    if (this.unread.length > 0) this.world.after(0, () => this.reader.whenAwake(this.read))
  }

  write(bytes: Uint8Array): void {
    if (!this.isOpen) return
    this.world.streamBytes?.(this.machine, this.peer.machine, bytes.length)
    if (this.line === undefined && this.flow.bytes === 0) {
      this.enqueue(new Uint8Array(bytes))
      this.reader.whenAwake(this.send)
    } else this.flow.write(new Uint8Array(bytes))
  }

  /**
   * Closes the socket. The peer still receives all written bytes, and then the end of the stream.
   */
  close(): void {
    if (!this.isOpen) return
    this.release()
    this.flow.write(END)
  }

  /**
   * Closes the socket because its process has exited. Of the written bytes, the peer receives only
   * those that were already in the kernel's send buffer.
   */
  abandon(): void {
    this.flow.truncate(this.sendBufferBytes - this.unsentBytes)
    while (this.waitingBytes > 0) this.unsentBytes -= this.unsent.pop()?.length ?? 0
    this.writtenAt.length = this.unsent.length
    this.close()
  }

  /** Removes this end without notifying the peer. */
  vanish(): void {
    this.release()
    this.dropUnsent()
  }

  /**
   * Simulates a firewall that has lost this connection's state, and silently drops its segments.
   */
  forget(): void {
    this.isForgotten = true
    this.peer.isForgotten = true
  }

  /** Handles a TCP reset that arrives at this end. */
  reset(): void {
    this.dropUnsent()
    this.unread.push(END)
    this.reader.whenAwake(this.read)
  }

  private release(): void {
    this.isOpen = false
    this.machine.sockets.delete(this)
  }

  private crossed(piece: Uint8Array): void {
    this.enqueue(piece)
    this.send()
  }

  private enqueue(bytes: Uint8Array): void {
    this.unsent.push(bytes)
    this.writtenAt.push(this.world.now)
    this.unsentBytes += bytes.length
  }

  private dropUnsent(): void {
    this.flow.truncate(0)
    this.writtenAt.length = 0
    this.unsent.length = 0
    this.unsentBytes = 0
  }

  private readonly send = (): void => {
    if (this.isSending || this.unsent.length === 0) return
    this.isSending = true
    const { network, now } = this.world
    this.flightMs = network.delayMs(this.machine.index, this.peer.machine.index)
    // We simulate only one group of segments in flight at a time, so these bytes may have waited
    // for the previous group. Real TCP would have sent them at once, unless the peer's window was
    // full. To make up for that, subtract the wait from their delay.
    const travelledMs = this.wasWindowFull ? 0 : now - this.writtenAt[0]
    this.wasWindowFull = false
    this.world.after(Math.max(0, this.flightMs - travelledMs), () => this.transmit(RETRY_MS, true))
  }

  /**
   * Delivers the segments in flight, or retries later if they are lost. If the segments arrive but
   * the acknowledgement is lost, nothing more is sent until a retry is acknowledged.
   */
  private transmit(retryMs: number, isNewFlight: boolean): void {
    const { peer } = this
    if (this.isForgotten || !this.machine.hasPower) return
    if (this.machine.rejects === 'all' || peer.machine.rejects === 'all') {
      this.reset()
      return
    }
    const arrives = this.reachesPeer()
    if (arrives && isNewFlight && peer.isOpen) this.deliver()
    if (arrives && peer.reachesPeer()) this.acknowledged()
    else if (this.isOpen || retryMs < LONGEST_RETRY_MS) {
      this.isRetrying = true
      const nextMs = Math.min(2 * retryMs, LONGEST_RETRY_MS)
      this.world.after(retryMs, () => this.transmit(nextMs, isNewFlight && !arrives))
    }
  }

  private acknowledged(): void {
    const { peer } = this
    this.isSending = false
    this.isRetrying = false
    if (peer.isOpen) {
      if (peer.unreadBytes < BUFFER_BYTES) this.send()
      this.flow.resume()
    } else if (peer.unsent.length === 0 && peer.flow.bytes === 0) this.reset()
  }

  private reachesPeer(): boolean {
    const { network, now } = this.world
    const to = this.peer.machine
    return to.hasPower && network.fate(this.machine.index, to.index, now) === undefined
  }

  private deliver(): void {
    const { peer, unsent } = this
    const wasFull = this.waitingBytes > 0
    const lastWrittenAt = this.world.now - this.flightMs + SAME_FLIGHT_MS
    let count = 0
    for (; this.writtenAt[count] <= lastWrittenAt && peer.unreadBytes < BUFFER_BYTES; count++) {
      const bytes = unsent[count]
      this.unsentBytes -= bytes.length
      peer.unreadBytes += bytes.length
      peer.unread.push(bytes)
    }
    unsent.splice(0, count)
    this.writtenAt.splice(0, count)
    this.wasWindowFull = peer.unreadBytes >= BUFFER_BYTES
    peer.reader.whenAwake(peer.read)
    if (!wasFull || this.waitingBytes > 0) return
    this.reader.whenAwake(() => {
      if (this.isOpen) this.handler?.drained()
    })
  }

  private readonly read = (): void => {
    const { handler } = this
    if (handler === undefined) return
    this.unreadBytes = 0
    for (const bytes of this.unread.splice(0)) {
      if (!this.isOpen) return
      if (bytes === END) {
        this.vanish()
        handler.closed()
      } else handler.received(bytes)
    }
    this.peer.send()
    this.peer.flow.resume()
  }
}
