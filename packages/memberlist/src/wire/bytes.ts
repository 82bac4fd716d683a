import { Buffer, isUtf8 } from 'node:buffer'
import { EMPTY } from './span.ts'

/** Up to this length, a loop over the characters is faster than a call into Node. */
const SHORT_TEXT = 64

/**
 * Writes bytes, length-prefixed text and numbers. `take` returns the output so far as a view, and
 * writing then continues in the same buffer, so many small outputs cost one allocation. Each of
 * these views keeps the whole buffer alive.
 */
export class ByteWriter {
  private readonly capacity: number
  private buffer: Buffer
  /**
   * The start of the output that `take` will return next. The bytes before it were already
   * returned.
   */
  private start = 0
  private end = 0
  /**
   * The buffer of normal size. A large piece of output gets a buffer of its own, and writing
   * returns to this buffer afterwards.
   */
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

  /** Writes an unsigned integer up to 2^53 - 1 as a varint: seven bits per byte, lowest first. */
  uint(value: number): this {
    this.reserve(8)
    while (value > 0x7f) {
      this.buffer[this.end++] = (value & 0x7f) | 0x80
      value = Math.floor(value / 128)
    }
    this.buffer[this.end++] = value
    return this
  }

  /** Writes a number as an 8-byte float. */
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

  /** Writes text as UTF-8, prefixed with its length in bytes. */
  text(text: string): this {
    if (text.length <= SHORT_TEXT && this.ascii(text)) return this
    const length = Buffer.byteLength(text)
    return this.uint(length).utf8(text, length)
  }

  /** Writes text as UTF-8, without a length prefix. */
  utf8(text: string, length = Buffer.byteLength(text)): this {
    this.reserve(length)
    this.end += this.buffer.write(text, this.end, 'utf8')
    return this
  }

  /**
   * Discards any bytes written since the last `take`, and reserves four bytes for the length that
   * `takeFrame` fills in.
   */
  beginFrame(): this {
    this.end = this.start
    this.reserve(4)
    this.end += 4
    return this
  }

  /**
   * Returns the bytes written since `beginFrame`, prefixed with their length as a big-endian u32.
   */
  takeFrame(): Uint8Array {
    this.buffer.writeUInt32BE(this.length - 4, this.start)
    return this.take()
  }

  /** Returns the bytes written since the previous call. */
  take(): Uint8Array {
    const bytes = this.buffer.subarray(this.start, this.end)
    // If the buffer was enlarged for one large output, go back to the buffer of normal size. The
    // large buffer can then be freed as soon as the caller drops the returned bytes.
    if (this.buffer.length > this.capacity) {
      this.buffer = this.shared
      this.end = this.sharedEnd
    }
    this.start = this.end
    return bytes
  }

  /** Writes short text if it is pure ASCII. Otherwise returns false, and writes nothing. */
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
 * Reads the format of `ByteWriter`, and never throws, whatever the input. After the first invalid
 * value, `failed` stays true and every read returns zero or an empty value. A decoder therefore
 * needs only one check, at the end. A loop over a count from the input must stop once `failed` is
 * set.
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

  /**
   * Reads a varint, and fails if it exceeds `max`. Only the shortest encoding is accepted, so each
   * number has exactly one encoding.
   */
  uint(max = Number.MAX_SAFE_INTEGER): number {
    // The fast path, since most numbers fit into one byte.
    if (this.left > 0 && this.buffer[this.position] < 0x80 && this.buffer[this.position] <= max) {
      return this.buffer[this.position++]
    }
    let value = 0
    let scale = 1
    for (let read = 1; read <= 8; read++) {
      const byte = this.byte()
      if (this.failed) return 0
      value += (byte & 0x7f) * scale
      if (byte < 0x80) {
        if ((byte === 0 && read > 1) || value > max) break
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

  /** Skips these bytes if they come next in the input, and returns whether they did. */
  skip(bytes: Uint8Array): boolean {
    const { buffer, position } = this
    if (bytes.length > this.left) return false
    for (let at = 0; at < bytes.length; at++) if (buffer[position + at] !== bytes[at]) return false
    this.position += bytes.length
    return true
  }

  /** Reads length-prefixed bytes, and returns a view of them. */
  bytes(max: number): Uint8Array {
    return this.raw(this.uint(max))
  }

  rest(): Uint8Array {
    return this.raw(this.left)
  }

  /** Reads length-prefixed UTF-8 text. */
  text(max: number): string {
    const length = this.uint(max)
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

  /**
   * Reads a count of items, each of which needs at least `minBytes`. Fails if that many items
   * cannot fit into the unread input. The count's own bytes are included in that input.
   */
  count(minBytes: number): number {
    return this.uint(Math.floor(this.left / minBytes))
  }
}
