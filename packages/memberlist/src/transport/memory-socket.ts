import { Buffer } from 'node:buffer'
import { Duplex } from 'node:stream'

/** The maximum size of a delivered chunk, which imitates reads from the kernel. */
const PIECE_BYTES = 64 * 1024

/** The functions of the in-memory network that both ends of a connection use. */
export interface Connection {
  /** Runs a task after everything that was scheduled before. */
  later(task: () => void): void
  /** Whether bytes can reach the other side. */
  isUp(): boolean
}

/**
 * One end of an in-memory connection that behaves like a TCP socket. Bytes arrive in order, and a
 * write waits until the peer has room for it.
 */
export class MemorySocket extends Duplex {
  private readonly connection: Connection
  private peer: MemorySocket | undefined
  private hasRoom: (() => void) | undefined

  constructor(connection: Connection) {
    super()
    this.connection = connection
  }

  connect(): MemorySocket {
    const peer = new MemorySocket(this.connection)
    this.peer = peer
    peer.peer = this
    this.emit('connect')
    return peer
  }

  break(code: string): void {
    this.destroy(Object.assign(new Error(code), { code }))
  }

  override _read(): void {
    const { hasRoom } = this
    this.hasRoom = undefined
    hasRoom?.()
  }

  override _write(bytes: Uint8Array, encoding: string, done: () => void): void {
    // Copy the bytes, since the receiver may modify them.
    const piece = Buffer.from(bytes.subarray(0, PIECE_BYTES))
    const rest = bytes.subarray(PIECE_BYTES)
    const next = (): void => (rest.length === 0 ? done() : this._write(rest, encoding, done))
    this.cross((peer) => {
      if (peer.destroyed) this.break('ECONNRESET')
      else if (peer.push(piece)) next()
      else peer.hasRoom = next
    })
  }

  override _final(done: () => void): void {
    this.cross((peer) => {
      peer.push(null)
      done()
    })
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    // As in TCP, a socket that has ended its side and has no bytes left closes without a reset.
    const isClean = this.writableEnded && this.writableLength + this.readableLength === 0
    if (!isClean || this.hasRoom) this.connection.later(() => this.peer?.break('ECONNRESET'))
    else if (!this.writableFinished) this.connection.later(() => this.peer?.push(null))
    done(error)
  }

  private cross(arrive: (peer: MemorySocket) => void): void {
    this.connection.later(() => {
      if (this.destroyed || this.peer === undefined) return
      if (this.connection.isUp()) arrive(this.peer)
      else this.break('ETIMEDOUT')
    })
  }
}
