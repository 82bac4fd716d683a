import { Buffer } from 'node:buffer'

const LENGTH_BYTES = 4

/** Cuts what comes from a socket into frames, each without its length. */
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

  /** Gives `take` each frame that is whole now. False: one is longer than any may be. */
  push(chunk: Buffer, take: (frame: Buffer) => void): boolean {
    let bytes = chunk
    if (this.held > 0) {
      this.chunks.push(chunk)
      this.held += chunk.length
      if (this.held < this.needed) return true
      bytes = Buffer.concat(this.chunks.splice(0), this.held)
    }
    let start = 0
    for (;;) {
      const left = bytes.length - start
      this.needed = LENGTH_BYTES
      if (left >= LENGTH_BYTES) {
        const length = bytes.readUInt32BE(start)
        if (length > this.maxBytes) return false
        this.needed += length
      }
      if (left < this.needed) break
      take(bytes.subarray(start + LENGTH_BYTES, start + this.needed))
      start += this.needed
    }
    this.held = bytes.length - start
    if (this.held > 0) this.chunks.push(bytes.subarray(start))
    return true
  }
}
