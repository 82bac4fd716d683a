import { Buffer, isUtf8 } from 'node:buffer'
import { EMPTY } from './span.ts'

/** Up to this length, a loop over the characters is faster than a call into Node. */
const SHORT_TEXT = 64

/**
 * Writes bytes, text with its length, and numbers. It goes on behind what was taken, so many small
 * pieces cost one allocation. Each of them keeps that memory for as long as it lives.
 */
export class ByteWriter {
  private readonly capacity: number
  private buffer: Buffer
  /** What is before it was taken. */
  private start = 0
  private end = 0
  /** Where small pieces go on after a large one. */
  private shared: Buffer
  private sharedEnd = 0

  constructor(capacity = 256) {
    this.capacity = capacity
    this.buffer = Buffer.allocUnsafeSlow(capacity)
    this.shared = this.buffer
  }

  get length(): number {
    return this.end - this.start
  }

  byte(value: number): this {
    this.reserve(1)
    this.buffer[this.end++] = value
    return this
  }

  /** An unsigned integer up to 2^53 - 1: seven bits in each byte, the lowest first. */
  uint(value: number): this {
    this.reserve(8)
    while (value > 0x7f) {
      this.buffer[this.end++] = (value & 0x7f) | 0x80
      value = Math.floor(value / 128)
    }
    this.buffer[this.end++] = value
    return this
  }

  /** Any number, in 8 bytes. */
  double(value: number): this {
    this.reserve(8)
    this.end = this.buffer.writeDoubleBE(value, this.end)
    return this
  }

  raw(bytes: Uint8Array): this {
    this.reserve(bytes.length)
    this.buffer.set(bytes, this.end)
    this.end += bytes.length
    return this
  }

  bytes(bytes: Uint8Array): this {
    return this.uint(bytes.length).raw(bytes)
  }

  /** UTF-8 with its length in bytes before it. */
  text(text: string): this {
    if (text.length <= SHORT_TEXT && this.ascii(text)) return this
    const length = Buffer.byteLength(text)
    return this.uint(length).utf8(text, length)
  }

  /** UTF-8 without its length. */
  utf8(text: string, length = Buffer.byteLength(text)): this {
    this.reserve(length)
    this.end += this.buffer.write(text, this.end, 'utf8')
    return this
  }

  /** Leaves room for the length that `takeFrame` fills in, and drops what was not taken. */
  beginFrame(): this {
    this.end = this.start
    this.reserve(4)
    this.end += 4
    return this
  }

  /** What was written since `beginFrame`, behind its length as u32 big-endian. */
  takeFrame(): Uint8Array {
    this.buffer.writeUInt32BE(this.length - 4, this.start)
    return this.take()
  }

  /** What was written since the last call. */
  take(): Uint8Array {
    const bytes = this.buffer.subarray(this.start, this.end)
    // Memory that grew for one large piece goes with that piece.
    if (this.buffer.length > this.capacity) {
      this.buffer = this.shared
      this.end = this.sharedEnd
    }
    this.start = this.end
    return bytes
  }

  /** False: it has other characters, and nothing was written. */
  private ascii(text: string): boolean {
    const { length } = text
    this.reserve(1 + length)
    const { buffer, end } = this
    buffer[end] = length
    for (let index = 0; index < length; index++) {
      const code = text.charCodeAt(index)
      if (code > 0x7f) return false
      buffer[end + 1 + index] = code
    }
    this.end += 1 + length
    return true
  }

  private reserve(bytes: number): void {
    if (this.end + bytes > this.buffer.length) this.grow(bytes)
  }

  private grow(bytes: number): void {
    const { length } = this
    if (this.buffer.length <= this.capacity) {
      this.shared = this.buffer
      this.sharedEnd = this.start
    }
    const grown = Buffer.allocUnsafeSlow(Math.max(2 * length + bytes, this.capacity))
    grown.set(this.buffer.subarray(this.start, this.end))
    this.buffer = grown
    this.start = 0
    this.end = length
  }
}

/**
 * Reads what a `ByteWriter` has written, or any other bytes: it never throws. If something does not
 * fit the grammar, `failed` is true from then on, and everything that is read is zero or empty. So
 * a decoder needs to check only once, at the end. A loop over a count that was read must stop if
 * reading has failed.
 */
export class ByteReader {
  failed = false
  private readonly buffer: Buffer
  private position: number

  constructor(bytes: Uint8Array, position = 0) {
    this.buffer = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.position = position
  }

  get left(): number {
    return this.failed ? 0 : this.buffer.length - this.position
  }

  fail(): void {
    this.failed = true
  }

  byte(): number {
    if (this.left < 1) {
      this.failed = true
      return 0
    }
    return this.buffer[this.position++]
  }

  /** At most `most`; only the shortest form of a number is accepted, so each has one. */
  uint(most = Number.MAX_SAFE_INTEGER): number {
    // Most are this short.
    if (this.left > 0 && this.buffer[this.position] < 0x80 && this.buffer[this.position] <= most) {
      return this.buffer[this.position++]
    }
    let value = 0
    let scale = 1
    for (let read = 1; read <= 8; read++) {
      const byte = this.byte()
      if (this.failed) return 0
      value += (byte & 0x7f) * scale
      if (byte < 0x80) {
        if ((byte === 0 && read > 1) || value > most) break
        return value
      }
      scale *= 128
    }
    this.failed = true
    return 0
  }

  double(): number {
    if (this.left < 8) {
      this.failed = true
      return 0
    }
    this.position += 8
    return this.buffer.readDoubleBE(this.position - 8)
  }

  raw(length: number): Uint8Array {
    if (length > this.left) {
      this.failed = true
      return EMPTY
    }
    this.position += length
    return this.buffer.subarray(this.position - length, this.position)
  }

  /** Passes over these bytes if they come next, and says whether they did. */
  skip(bytes: Uint8Array): boolean {
    const { buffer, position } = this
    if (bytes.length > this.left) return false
    for (let at = 0; at < bytes.length; at++) if (buffer[position + at] !== bytes[at]) return false
    this.position += bytes.length
    return true
  }

  /** A view of bytes that have their length before them. */
  bytes(most: number): Uint8Array {
    return this.raw(this.uint(most))
  }

  rest(): Uint8Array {
    return this.raw(this.left)
  }

  /** UTF-8 with its length before it. */
  text(most: number): string {
    const length = this.uint(most)
    if (length === 0) return ''
    const { buffer, position } = this
    if (length <= SHORT_TEXT && length <= this.left) {
      let ascii = 0
      while (ascii < length && buffer[position + ascii] < 0x80) ascii++
      if (ascii === length) {
        this.position += length
        return buffer.toString('latin1', position, position + length)
      }
    }
    const bytes = this.raw(length)
    if (!isUtf8(bytes)) {
      this.failed = true
      return ''
    }
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('utf8')
  }

  /** How many things follow, each of at least so many bytes: a count that cannot be true fails. */
  count(leastBytes: number): number {
    return this.uint(Math.floor(this.left / leastBytes))
  }
}
