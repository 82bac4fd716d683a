import { Buffer } from 'node:buffer'
import type { Socket } from 'node:net'
import { linkLimits } from '../limits.ts'
import type { LinkPipe, PipeHandler, Rest } from './environment.ts'
import { FrameSplitter } from './frame-splitter.ts'
import { startReading } from './reading.ts'
import { secretNameOf } from './tls.ts'

/** A link's connection on a socket, encrypted or not. */
export class SocketPipe implements LinkPipe {
  /** The key by which it was opened. */
  readonly keyId: string
  private socket: Socket
  /** Undefined: it is not encrypted. */
  private readonly name: string | undefined
  private readonly splitter = new FrameSplitter(linkLimits.frameBytes)
  private writes = 0
  private sentBytes = 0
  private receivedBytes = 0
  private rest: { readonly offset: number; readonly bytes: Buffer } | undefined
  /** Frames that wait for the write before them. Bound: by who looks at `waitingBytes`. */
  private queue: Uint8Array[] = []
  private queuedBytes = 0
  private isWriting = false
  /** So much has waited that the handler wants to know when it has gone. */
  private wasFull = false
  private handler: PipeHandler | undefined
  /** The socket itself does not say so if a write has just failed. */
  private isClosing = false

  constructor(socket: Socket, keyId: string) {
    this.socket = socket
    this.keyId = keyId
    this.name = secretNameOf(socket)
  }

  start(handler: PipeHandler): void {
    const socket = startReading(this.socket.setTimeout(0), this.read)
    this.socket = socket
    socket.setNoDelay(true)
    socket.unref()
    readBeforeFailing(socket)
    this.handler = handler
    socket.on('error', () => undefined)
    socket.on('close', () => handler.closed())
  }

  get waitingBytes(): number {
    return this.queuedBytes + this.socket.writableLength
  }

  /**
   * A frame goes out at once, and those that follow before it counts as written go out together.
   * TLS takes only one write in a turn, so there the first frame waits for the code that is running.
   */
  write(frame: Uint8Array): void {
    if (this.isClosing) return
    if (!this.isWriting && this.name === undefined) this.send(frame)
    else {
      if (!this.isWriting) process.nextTick(this.written)
      this.isWriting = true
      this.queue.push(frame)
      this.queuedBytes += frame.length
    }
    this.wasFull ||= this.waitingBytes >= linkLimits.waitingBytes
  }

  /** The process ends now. Sends what waits, or returns it if TLS would not take it in this turn. */
  finish(): Rest | undefined {
    if (this.name === undefined || this.queuedBytes === 0 || this.socket.writableLength === 0) {
      this.flush()
      return undefined
    }
    return { connection: this.name, offset: this.sentBytes, bytes: this.takeQueue() }
  }

  /** If it is the rest of this connection, it is read once all that comes before it was. */
  append(rest: Rest): void {
    if (rest.connection !== this.name || rest.bytes.length === 0) return
    this.rest = { offset: rest.offset, bytes: Buffer.from(rest.bytes) }
    this.readRest()
  }

  private readonly read = (chunk: Buffer, length: number): void => {
    this.receivedBytes += length
    if (this.splitter.push(chunk, length, this.take)) this.readRest()
    else this.socket.destroy()
  }

  private readRest(): void {
    const { rest } = this
    if (rest?.offset === this.receivedBytes) this.read(rest.bytes, rest.bytes.length)
  }

  private readonly take = (frame: Buffer): void => {
    // One that closes the link may have others behind it.
    if (!this.socket.destroyed && !this.isClosing) this.handler?.frame(frame)
  }

  private flush(): void {
    if (this.queuedBytes > 0) this.send(this.takeQueue())
  }

  private takeQueue(): Uint8Array {
    const { queue } = this
    this.queue = []
    this.queuedBytes = 0
    return queue.length === 1 ? queue[0] : Buffer.concat(queue)
  }

  private send(bytes: Uint8Array): void {
    this.isWriting = true
    this.sentBytes += bytes.length
    const { socket } = this
    if (this.name !== undefined || ++this.writes % MOST_IN_A_TICK === 0)
      socket.write(bytes, this.written)
    else {
      // The kernel mostly takes it at once. A callback would then make Node run its queue of ticks.
      socket.write(bytes)
      if (socket.writableLength > 0) socket.write(NOTHING, this.written)
      else if (socket.writable) void SOON.then(this.written)
    }
  }

  private readonly written = (error?: Error | null): void => {
    if (error) return
    if (this.wasFull) {
      this.handler?.drained()
      this.wasFull = this.waitingBytes >= linkLimits.waitingBytes
    }
    this.isWriting = false
    this.flush()
  }

  /** What was written still goes out, if the peer reads it soon. */
  close(): void {
    const { socket } = this
    if (socket.destroyed || this.isClosing) return
    this.isClosing = true
    this.flush()
    socket.end()
    const giveUp = setTimeout(() => socket.destroy(), CLOSE_MS)
    giveUp.unref()
    socket.once('close', () => clearTimeout(giveUp))
  }
}

const CLOSE_MS = 1_000
/**
 * One in so many writes waits for the next tick, so that a loop with an `await` in it does not write
 * each frame by itself. A Unix socket is full after some 270 writes, however small they are.
 */
const MOST_IN_A_TICK = 16
const NOTHING = new Uint8Array(0)
const SOON = Promise.resolve(null)

/**
 * When a write fails, Node destroys the socket with all that it has not read. That may be the last
 * messages of a peer that exited while we were busy. So the failure waits until they were read.
 */
function readBeforeFailing(socket: Socket): void {
  const write = socket._write.bind(socket)
  socket._write = (bytes, encoding, done) => {
    write(bytes, encoding, (error) => {
      if (!error || !socket.readable) done(error)
      else {
        const destroy = (): unknown => socket.destroy()
        socket.once('end', destroy)
        setTimeout(() => setImmediate(destroy), CLOSE_MS).unref()
      }
    })
  }
}
