import { Buffer } from 'node:buffer'

const LENGTH_BYTES = 4
/** A shared buffer for joining a frame's chunks, to avoid an allocation for each frame. */
const scratch = Buffer.allocUnsafeSlow(128 * 1024)

/**
 * Splits a socket's bytes into frames. Each frame is passed to a callback without its length
 * prefix, and is valid only during that call.
 */
export class FrameSplitter {
  private readonly maxBytes: number
  /**
   * The received chunks of an incomplete frame: at most `maxBytes`, plus one read of the socket.
   */
  private readonly chunks: Buffer[] = []
  private bufferedBytes = 0
  /**
   * While a frame is incomplete, this is its full size, including the length prefix. If the prefix
   * itself is incomplete, this is the size of the prefix.
   */
  private needed = LENGTH_BYTES

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes
  }

  /**
   * Passes each frame that is now complete to `take`, and keeps a view of the remaining bytes. A
   * frame is copied only if it spans chunks. Returns false if a frame exceeds `maxBytes`.
   */
  push(chunk: Buffer, take: (frame: Buffer) => void): boolean {
    let start = 0
    while (this.bufferedBytes > 0) {
      const piece = chunk.subarray(start, start + this.needed - this.bufferedBytes)
      start += piece.length
      this.hold(piece)
      if (this.bufferedBytes < this.needed) return true
      this.bufferedBytes = 0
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
    // A joined length prefix is kept until the rest of its frame arrives. It must not be in the
    // shared buffer, which another connection may overwrite meanwhile.
    if (this.needed === LENGTH_BYTES || this.needed > scratch.length) return Buffer.concat(chunks)
    let end = 0
    for (const chunk of chunks) end += chunk.copy(scratch, end)
    return scratch.subarray(0, end)
  }

  private hold(bytes: Buffer): void {
    this.chunks.push(bytes)
    this.bufferedBytes += bytes.length
  }
}
