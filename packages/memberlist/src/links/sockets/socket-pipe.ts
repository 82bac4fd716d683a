import { Buffer } from 'node:buffer'
import type { Socket } from 'node:net'
import { performance } from 'node:perf_hooks'
import { realTimers, systemClock } from '../../clock.ts'
import { linkLimits } from '../limits.ts'
import type { LinkPipe, PipeHandler, Tail } from './environment.ts'
import { FrameReader } from './frame-reader.ts'

/** A link's connection on a socket, encrypted or not. */
export class SocketPipe implements LinkPipe {
  /** The key by which it was opened. */
  readonly keyId: string
  private readonly socket: Socket
  /** Only the two ends know it. Undefined: the connection is not encrypted. */
  private readonly name: string | undefined
  private readonly reader: FrameReader
  /** How long the thread had been busy in all at the last write. */
  private busyMs = busyMs()
  private readonly openedIn = longTurns
  private sentBytes = 0
  private receivedBytes = 0
  private tail: { readonly offset: number; readonly bytes: Buffer } | undefined
  /** Frames that wait for the write before them. Writers bound it by checking `waitingBytes`. */
  private queue: Uint8Array[] = []
  private queuedBytes = 0
  private isWriting = false
  /** So much has waited that the handler wants to know when it has gone. */
  private wasFull = false
  private handler: PipeHandler | undefined
  /** The socket itself does not say so if a write has just failed. */
  private isClosing = false

  constructor(socket: Socket, keyId: string, name?: string) {
    this.socket = socket
    this.reader = new FrameReader(socket, this.take)
    this.keyId = keyId
    this.name = name
  }

  start(handler: PipeHandler): void {
    const { socket } = this
    socket.setTimeout(0)
    socket.on('data', this.read)
    socket.setNoDelay(true)
    socket.unref()
    this.handler = handler
    socket.on('end', () => this.reader.finish())
    socket.on('error', () => this.reader.finish())
    socket.on('close', () => {
      this.isClosing = true
      handler.closed()
    })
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
    this.queue.push(frame)
    this.queuedBytes += frame.length
    if (!this.isWriting) {
      this.isWriting = true
      if (this.name === undefined) this.flushUnlessStale()
      else realTimers.nextTick(this.written)
    }
    this.wasFull ||= this.waitingBytes >= linkLimits.waitingBytes
  }

  /** Sends what waits without reading the socket first, although that can lose a peer's last frames. */
  writeNow(): void {
    if (!this.isClosing) this.flush()
  }

  /** The process ends now. Sends what waits, or returns it if TLS would not take it in this turn. */
  finish(): Tail | undefined {
    if (this.name === undefined || this.queuedBytes === 0 || this.socket.writableLength === 0) {
      this.flush()
      return undefined
    }
    return { connection: this.name, offset: this.sentBytes, bytes: this.takeQueue() }
  }

  /** If it is the tail of this connection, it is read once all that comes before it was. */
  append(tail: Tail): void {
    if (tail.connection !== this.name || tail.bytes.length === 0) return
    this.tail = { offset: tail.offset, bytes: Buffer.from(tail.bytes) }
    this.readTail()
  }

  private readonly read = (chunk: Buffer): void => {
    this.receivedBytes += chunk.length
    this.reader.push(chunk)
    this.readTail()
  }

  private readTail(): void {
    const { tail } = this
    if (tail?.offset === this.receivedBytes) this.read(tail.bytes)
  }

  private readonly take = (frame: Buffer): void => {
    // One that closes the link may have others behind it. What came before an error still counts.
    const { socket } = this
    if (this.isClosing || (socket.destroyed && socket.errored === null)) return
    this.handler?.frame(frame)
  }

  /**
   * When a write fails, Node destroys the socket with all that it has not read. That may be the last
   * messages of a peer that exited while this thread was busy, so then the socket is read first.
   */
  private flushUnlessStale(): void {
    if (!this.wasBusy() || !this.awaitsShortTurn) this.flush()
    // Only from the end of this turn on is the event loop sure to poll before the next deferred task.
    else systemClock.defer(() => this.flushAfterPoll(MOST_POLLS))
  }

  private flushAfterPoll(pollsLeft: number): void {
    systemClock.defer(() => {
      const wasBusy = this.wasBusy()
      if (wasBusy && pollsLeft === 1 && !isAlwaysBusy) stayBusyUntilShortTurn()
      if (wasBusy && this.awaitsShortTurn) this.flushAfterPoll(pollsLeft - 1)
      else this.flush()
    })
  }

  private get awaitsShortTurn(): boolean {
    const turns = this.openedIn === longTurns ? longTurns?.count : undefined
    return !isAlwaysBusy && (turns ?? 0) < MOST_POLLS - 1
  }

  /** Whether the thread has been busy for long since the last call. */
  private wasBusy(): boolean {
    const before = this.busyMs
    this.busyMs = busyMs()
    return this.busyMs - before >= STALE_MS
  }

  private flush(): void {
    const { socket, queuedBytes } = this
    if (queuedBytes === 0) return
    const queue = joinAdjacent(this.queue)
    this.queue = queue
    this.isWriting = true
    this.sentBytes += queuedBytes
    if (queuedBytes < LARGE_FRAME_BYTES * queue.length) {
      socket.write(this.takeQueue(), this.written)
      return
    }
    this.queue = []
    this.queuedBytes = 0
    socket.cork()
    for (const [index, frame] of queue.entries()) {
      socket.write(frame, index === queue.length - 1 ? this.written : undefined)
    }
    socket.uncork()
  }

  private takeQueue(): Uint8Array {
    const { queue } = this
    this.queue = []
    this.queuedBytes = 0
    return queue.length === 1 ? queue[0] : Buffer.concat(queue)
  }

  private readonly written = (error?: Error | null): void => {
    if (error) return
    if (this.wasFull) {
      this.handler?.drained()
      this.wasFull = this.waitingBytes >= linkLimits.waitingBytes
    }
    this.isWriting = this.queuedBytes > 0
    if (this.isWriting) this.flushUnlessStale()
  }

  /** What was written still goes out, if the peer reads it soon. */
  close(): void {
    const { socket } = this
    if (this.isClosing) return
    this.isClosing = true
    if (socket.destroyed) return
    this.flush()
    socket.end()
    socket.once(
      'close',
      systemClock.after(CLOSE_MS, () => socket.destroy()),
    )
  }
}

const CLOSE_MS = 1_000
/** From this average size on, a write for each frame costs less than copying them together. */
const LARGE_FRAME_BYTES = 2_048
const MOST_POLLS = 3
const STALE_MS = 100

/** Consecutive frames of one buffer become one view, which saves TLS from copying them together. */
function joinAdjacent(frames: Uint8Array[]): Uint8Array[] {
  if (frames.length === 1) return frames
  const views: Uint8Array[] = []
  for (let index = 0; index < frames.length; ) {
    const first = frames[index++]
    const { buffer, byteOffset } = first
    let { length } = first
    for (; index < frames.length; index++) {
      const next = frames[index]
      if (next.buffer !== buffer || next.byteOffset !== byteOffset + length) break
      length += next.length
    }
    views.push(length === first.length ? first : Buffer.from(buffer, byteOffset, length))
  }
  return views
}

/**
 * Every turn takes long, so waiting for a short one would only delay the writes. This holds for all
 * connections at once: a peer replaces a link that stays silent while a new connection answers.
 */
let isAlwaysBusy = false

/** The long turns in a row since a connection began. Undefined from the first short turn on. */
let longTurns: { count: number } | undefined

/**
 * Counts long turns during a connection's handshake. That spares its first write the same wait, which
 * would cost a busy process three more of its steps. Older connections still read before they write.
 */
export function watchTurns(): void {
  if (longTurns === undefined) countLongTurn({ count: 0 })
}

function countLongTurn(turns: { count: number }): void {
  const before = busyMs()
  longTurns = turns
  systemClock.defer(() => {
    longTurns = undefined
    if (busyMs() - before < STALE_MS) return
    turns.count++
    countLongTurn(turns)
  })
}

function stayBusyUntilShortTurn(): void {
  const before = busyMs()
  isAlwaysBusy = true
  systemClock.defer(() => {
    isAlwaysBusy = false
    if (busyMs() - before >= STALE_MS) stayBusyUntilShortTurn()
  })
}

function busyMs(): number {
  return performance.eventLoopUtilization().active
}
