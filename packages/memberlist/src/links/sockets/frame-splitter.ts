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

  /**
   * Reads the first `size` bytes of the chunk, which may be overwritten afterwards. Gives `take` each
   * frame that is whole now. False: one is longer than any may be.
   */
  push(chunk: Buffer, size: number, take: (frame: Buffer) => void): boolean {
    const end = this.held + size
    if (end < this.needed) {
      this.hold(chunk, 0, size)
      return true
    }
    const bytes = this.held === 0 ? chunk : Buffer.concat([...this.chunks.splice(0), chunk], end)
    this.held = 0
    let start = 0
    for (;;) {
      const left = end - start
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
    if (start < end) this.hold(bytes, start, end)
    return true
  }

  private hold(bytes: Buffer, start: number, end: number): void {
    this.chunks.push(Buffer.from(bytes.subarray(start, end)))
    this.held += end - start
  }
}
