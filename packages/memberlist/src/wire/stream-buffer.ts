import { EMPTY } from './span.ts'

/**
 * Collects the chunks of a stream into one buffer. The first chunk is kept without copying, since
 * most streams have only one. Further chunks are copied into a buffer that doubles in size.
 *
 * For n received bytes it holds at most 2n, or 3n while it moves to a larger buffer. It never
 * allocates in advance, whatever length a peer announces. `needs` tells the caller how much memory
 * the next `join` requires.
 */
export class StreamBuffer {
  bytes: Uint8Array = EMPTY
  /** The number of valid bytes in `bytes`. Chunks that wait for `join` are not counted. */
  length = 0
  /** Whether the stream exceeded `maxBytes`. The excess was discarded. */
  overflow = false
  /** The stream's announced length, if known. The buffer does not double beyond it. */
  expected = Number.POSITIVE_INFINITY
  private readonly maxBytes: number
  private readonly waiting: Uint8Array[] = []
  private total = 0
  /** Whether we allocated `bytes` ourselves, and so may write to it. */
  private own = false

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes
  }

  /** The peak memory that the next `join` needs. */
  get needs(): number {
    const waiting = this.total - this.length
    return this.bytes.length + waiting + (waiting > 0 && this.isFull ? this.nextLength : 0)
  }

  push(chunk: Uint8Array): void {
    if (this.overflow || this.total + chunk.length > this.maxBytes) {
      this.overflow = true
      return
    }
    this.total += chunk.length
    if (this.total > chunk.length) {
      this.waiting.push(chunk)
      return
    }
    this.bytes = chunk
    this.length = chunk.length
  }

  join(): void {
    if (this.waiting.length === 0) return
    if (this.isFull) {
      const larger = new Uint8Array(this.nextLength)
      larger.set(this.bytes.subarray(0, this.length))
      this.bytes = larger
      this.own = true
    }
    for (const chunk of this.waiting.splice(0)) {
      this.bytes.set(chunk, this.length)
      this.length += chunk.length
    }
  }

  /** Frees the bytes. Call this when no more chunks will be pushed. */
  release(): void {
    this.bytes = EMPTY
    this.waiting.length = 0
    this.length = 0
    this.total = 0
  }

  private get isFull(): boolean {
    return !this.own || this.bytes.length < this.total
  }

  private get nextLength(): number {
    const doubled = Math.min(this.length * 2, this.expected)
    return Math.min(this.maxBytes, Math.max(this.total, doubled))
  }
}
