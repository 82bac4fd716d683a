import { Buffer } from 'node:buffer'

const LENGTH_BYTES = 4
/** Frames are put together here, since a buffer for each one keeps the garbage collector busy. */
const scratch = Buffer.allocUnsafeSlow(128 * 1024)

/** Cuts what comes from a socket into frames, each without its length and valid only during `take`. */
export class FrameSplitter {
  private readonly maxBytes: number
  /** What came of a frame that is not whole. Bound: `maxBytes` and one read of the socket. */
  private readonly chunks: Buffer[] = []
  private held = 0
  /** Bytes that the next frame needs, its length included; unknown until that is there. */
  private needed = LENGTH_BYTES

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes
  }

  /**
   * Gives `take` each frame that is whole now, and keeps a view of the rest. Only a frame that spans
   * chunks is copied. Returns false if a frame is longer than any may be.
   */
  push(chunk: Buffer, take: (frame: Buffer) => void): boolean {
    let start = 0
    while (this.held > 0) {
      const piece = chunk.subarray(start, start + this.needed - this.held)
      start += piece.length
      this.hold(piece)
      if (this.held < this.needed) return true
      this.held = 0
      if (!this.split(this.join(), 0, take)) return false
    }
    return this.split(chunk, start, take)
  }

  private split(bytes: Buffer, from: number, take: (frame: Buffer) => void): boolean {
    for (let start = from; start < bytes.length; start += this.needed) {
      const left = bytes.length - start
      const length = left < LENGTH_BYTES ? 0 : bytes.readUInt32BE(start)
      if (length > this.maxBytes) return false
      this.needed = LENGTH_BYTES + length
      if (left < this.needed) this.hold(bytes.subarray(start))
      else take(bytes.subarray(start + LENGTH_BYTES, start + this.needed))
    }
    return true
  }

  private join(): Buffer {
    const chunks = this.chunks.splice(0)
    // A bare length is held again, so it cannot stay in the shared buffer.
    if (this.needed === LENGTH_BYTES || this.needed > scratch.length) return Buffer.concat(chunks)
    let end = 0
    for (const chunk of chunks) end += chunk.copy(scratch, end)
    return scratch.subarray(0, end)
  }

  private hold(bytes: Buffer): void {
    this.chunks.push(bytes)
    this.held += bytes.length
  }
}
