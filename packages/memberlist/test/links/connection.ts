import { Flow, type Host, type NetworkWorld } from '@hearsay/virtual'

/** How long a SYN is sent again, and after how long a segment that was lost is. */
const CONNECT_TIMEOUT_MS = 8_000
const RETRY_MS = 300
/** What the kernels of both sides take before the sender's socket has something waiting. */
const KERNEL_BYTES = 60
const END = new Uint8Array(0)

/** What an end is told, by its owner's choice of what to do. */
export interface ConnectionHandler {
  received(bytes: Uint8Array): void
  /** The other end has read so much that nothing waits any more. */
  drained(): void
  closed(): void
}

/** What becomes of an attempt to connect. */
export interface DialAttempt<Listener extends Host> {
  /** Who listens there when the attempt arrives; undefined: nobody, and it is refused. */
  readonly find: () => Listener | undefined
  readonly connected: (ours: ConnectionEnd, theirs: ConnectionEnd, to: Listener) => void
  readonly failed: () => void
}

export function dial<Listener extends Host>(
  world: NetworkWorld,
  from: Host,
  to: number,
  attempt: DialAttempt<Listener>,
): void {
  const { find, connected, failed } = attempt
  world.after(world.network.delayMs(from.index, to), () => {
    if (world.network.isCut(from.index, to, world.now)) {
      world.after(CONNECT_TIMEOUT_MS, () => from.whenAwake(failed))
      return
    }
    from.whenAwake(() => {
      const host = find()
      if (host === undefined) {
        failed()
        return
      }
      const ours = new ConnectionEnd(world, from)
      const theirs = new ConnectionEnd(world, host)
      ours.other = theirs
      theirs.other = ours
      connected(ours, theirs, host)
    })
  })
}

/**
 * One end of a TCP connection that is kept: in order and without loss, but it can stand still, break
 * at one end first, or outlive the process at the other end.
 */
export class ConnectionEnd {
  readonly owner: Host
  handler: ConnectionHandler | undefined
  other: ConnectionEnd | undefined
  isOpen = true
  arrivedBytes = 0
  private readonly world: NetworkWorld
  /** What the other end has not read, in order. No bytes: the end of the stream. */
  private readonly sent: { at: number; bytes: Uint8Array | undefined; isLast: boolean }[] = []
  private readonly flow: Flow
  /** What the other end has read of an incomplete write. */
  private readonly pieces: Uint8Array[] = []
  private unreadBytes = 0
  private isCarrying = false

  constructor(world: NetworkWorld, owner: Host) {
    this.world = world
    this.owner = owner
    this.flow = new Flow(world, {
      line: () => this.line,
      isBlocked: () => !this.other?.isOpen || world.now - this.sent[0]?.at >= RETRY_MS,
      crossed: (piece, isLast) => this.send(piece === END ? undefined : piece, isLast),
    })
  }

  private get line() {
    return this.other && this.world.network.lineOf(this.owner.index, this.other.owner.index)
  }

  private get kernelBytes(): number {
    return this.line?.sendBufferBytes ?? KERNEL_BYTES
  }

  get waitingBytes(): number {
    return Math.max(0, this.unreadBytes - this.kernelBytes)
  }

  write(bytes: Uint8Array): void {
    if (!this.isOpen) return
    this.unreadBytes += bytes.length
    this.flow.write(new Uint8Array(bytes))
  }

  /** What was written still arrives; then the other end closes, too. */
  close(): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.flow.write(END)
  }

  /** The process has ended. What its kernel has still arrives, and nothing that waited for that. */
  finish(): void {
    let bytes = 0
    for (const [index, each] of this.sent.entries()) {
      bytes += each.bytes?.length ?? 0
      if (bytes > this.kernelBytes) this.sent.length = index
    }
    this.flow.truncate(this.kernelBytes - bytes)
    this.close()
  }

  /** The connection is gone at this end, and what was on its way with it. */
  reset(): void {
    if (!this.isOpen) return
    this.isOpen = false
    this.sent.length = 0
    this.flow.truncate(0)
    this.owner.whenAwake(() => this.handler?.closed())
  }

  /** The process has ended. With its host, nobody even closes its connections. */
  abandon(withHost: boolean): void {
    this.sent.length = 0
    this.flow.truncate(0)
    if (withHost) this.isOpen = false
    else this.close()
  }

  private send(bytes: Uint8Array | undefined, isLast: boolean): void {
    const { world, other } = this
    if (other === undefined) return
    const at = world.now + world.network.delayMs(this.owner.index, other.owner.index)
    this.sent.push({ at, bytes, isLast })
    if (!this.isCarrying) this.carry(other)
  }

  /** Brings over the first that was sent. If it is lost, it holds up all behind it. */
  private carry(other: ConnectionEnd, leastMs = 0): void {
    const { world, sent } = this
    this.isCarrying = sent.length > 0 && other.isOpen
    if (!this.isCarrying) return
    world.after(Math.max(sent[0].at - world.now, leastMs), () => {
      const fate = world.network.fate(this.owner.index, other.owner.index, world.now)
      if (fate === undefined) other.owner.whenAwake(() => this.arrive(other))
      else this.carry(other, RETRY_MS)
    })
  }

  /** The other end reads all that has come. */
  private arrive(other: ConnectionEnd): void {
    const { sent } = this
    const couldNotTake = this.waitingBytes > 0
    while (sent.length > 0 && sent[0].at <= this.world.now && other.isOpen) {
      const [{ bytes, isLast }] = sent.splice(0, 1)
      this.unreadBytes -= bytes?.length ?? 0
      if (bytes === undefined) other.reset()
      else this.read(other, bytes, isLast)
    }
    if (couldNotTake && this.isOpen) this.owner.whenAwake(() => this.handler?.drained())
    this.carry(other)
    this.flow.resume()
  }

  private read(other: ConnectionEnd, piece: Uint8Array, isLast: boolean): void {
    this.pieces.push(piece)
    other.arrivedBytes += piece.length
    if (!isLast) return
    const pieces = this.pieces.splice(0)
    other.handler?.received(pieces.length === 1 ? piece : Buffer.concat(pieces))
  }
}
