import type { Buffer } from 'node:buffer'
import type { Readable } from 'node:stream'
import { systemClock } from '../../clock.ts'
import { linkLimits } from '../limits.ts'
import { FrameSplitter } from './frame-splitter.ts'

/** After this many frames, the next chunk waits for a later turn of the event loop. */
const SLICE_FRAMES = 4_000
/** The socket is paused while more than this many bytes are waiting to be processed. */
const WAITING_BYTES = 2 * 1024 * 1024

/**
 * Delivers a socket's frames in slices, so that they do not block the event loop. Node reads up to
 * 2 MiB from a socket in one turn, which can be 200,000 frames. The remainder is queued here and
 * not in the socket, because a socket that fails discards its unread data.
 */
export class FrameReader {
  private readonly socket: Readable
  private readonly take: (frame: Buffer) => void
  private readonly splitter = new FrameSplitter(linkLimits.frameBytes)
  private readonly waiting: Buffer[] = []
  private waitingBytes = 0
  private framesLeft = SLICE_FRAMES
  private isYielding = false

  constructor(socket: Readable, take: (frame: Buffer) => void) {
    this.socket = socket
    this.take = (frame) => {
      this.framesLeft--
      take(frame)
    }
  }

  push(chunk: Buffer): void {
    this.waiting.push(chunk)
    this.waitingBytes += chunk.length
    this.advance()
    if (this.waitingBytes > WAITING_BYTES) this.socket.pause()
  }

  /** Delivers all queued frames at once, because the socket is about to close. */
  finish(): void {
    this.framesLeft = Number.POSITIVE_INFINITY
    this.advance()
  }

  private advance(): void {
    while (this.framesLeft > 0) {
      const chunk = this.waiting.shift()
      if (chunk === undefined) return
      this.waitingBytes -= chunk.length
      if (this.splitter.push(chunk, this.take)) continue
      this.waiting.length = 0
      this.socket.destroy()
    }
    if (!this.isYielding) systemClock.defer(this.nextSlice)
    this.isYielding = true
  }

  private readonly nextSlice = (): void => {
    this.isYielding = false
    this.framesLeft = Math.max(this.framesLeft, SLICE_FRAMES)
    this.advance()
    if (this.waitingBytes <= WAITING_BYTES) this.socket.resume()
  }
}
