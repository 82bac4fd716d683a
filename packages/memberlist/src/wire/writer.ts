import type { Fields } from './reader.ts'
import { COPY_BY_LOOP, copyInto } from './span.ts'

/**
 * A buffer that grows and is reused from message to message. It doubles when it is full and never
 * shrinks, so it grows to at most twice the length of the largest message.
 *
 * It writes the msgpack of Go's codec: the format from before 2013, in which strings and byte
 * arrays are both "raw" (never str8 or bin).
 */
export class Writer {
  bytes: Uint8Array
  position = 0

  constructor(capacity = 256) {
    this.bytes = new Uint8Array(Math.max(16, capacity))
  }

  reset(): void {
    this.position = 0
  }

  /** A view of the bytes written so far, valid until the next write. */
  view(): Uint8Array {
    return this.bytes.subarray(0, this.position)
  }

  take(): Uint8Array {
    return this.bytes.slice(0, this.position)
  }

  reserve(count: number): void {
    if (this.position + count > this.bytes.length) this.grow(this.position + count)
  }

  private grow(needed: number): void {
    const bytes = new Uint8Array(Math.max(this.bytes.length * 2, needed))
    bytes.set(this.bytes.subarray(0, this.position))
    this.bytes = bytes
  }

  u8(value: number): void {
    this.reserve(1)
    this.bytes[this.position++] = value
  }

  /** Writes a 16-bit integer. Like all numbers here, it is big-endian. */
  u16(value: number): void {
    this.reserve(2)
    const { bytes, position } = this
    bytes[position] = value >>> 8
    bytes[position + 1] = value
    this.position = position + 2
  }

  u32(value: number): void {
    this.reserve(4)
    const { bytes, position } = this
    bytes[position] = value >>> 24
    bytes[position + 1] = value >>> 16
    bytes[position + 2] = value >>> 8
    bytes[position + 3] = value
    this.position = position + 4
  }

  raw(source: Uint8Array, start = 0, end: number = source.length): void {
    const length = end - start
    this.reserve(length)
    copyInto(this.bytes, this.position, source, start, end)
    this.position += length
  }

  nil(): void {
    this.u8(0xc0)
  }

  boolean(value: boolean): void {
    this.u8(value ? 0xc3 : 0xc2)
  }

  /** Writes the header of a map with at most 15 entries, which is enough for every struct here. */
  mapHeader(entries: number): void {
    this.u8(0x80 | entries)
  }

  key(fields: Fields, field: number): void {
    const key = fields.encoded[field]
    const length = key.length
    this.reserve(length)
    const { bytes, position } = this
    for (let index = 0; index < length; index++) bytes[position + index] = key[index]
    this.position = position + length
  }

  /** Writes a Go unsigned integer of up to 32 bits, in its shortest encoding. */
  unsigned(value: number): void {
    if (value < 0x80) {
      this.u8(value)
    } else if (value < 0x100) {
      this.u16(0xcc00 | value)
    } else if (value < 0x10000) {
      this.u8(0xcd)
      this.u16(value)
    } else {
      this.reserve(5)
      this.bytes[this.position++] = 0xce
      this.u32(value)
    }
  }

  /** Writes a non-negative Go `int`. Like Go, it uses the signed encodings for values above 127. */
  integer(value: number): void {
    if (value < 0x80) {
      this.u8(value)
    } else if (value < 0x8000) {
      this.u8(0xd1)
      this.u16(value)
    } else if (value < 0x80000000) {
      this.u8(0xd2)
      this.u32(value)
    } else {
      this.u8(0xd3)
      this.u32(Math.floor(value / 0x100000000))
      this.u32(value >>> 0)
    }
  }

  /** Writes the header of a string or byte array: fixraw, raw16 or raw32. */
  rawHeader(length: number): void {
    if (length < 0x20) {
      this.u8(0xa0 | length)
    } else if (length < 0x10000) {
      this.u8(0xda)
      this.u16(length)
    } else {
      this.u8(0xdb)
      this.u32(length)
    }
  }

  /** Writes a string, or a byte array that is not nil. */
  string(value: Uint8Array): void {
    const length = value.length
    if (length > COPY_BY_LOOP) {
      this.rawHeader(length)
      this.raw(value)
      return
    }
    this.reserve(length + 1)
    const { bytes, position } = this
    bytes[position] = 0xa0 | length
    for (let index = 0; index < length; index++) bytes[position + 1 + index] = value[index]
    this.position = position + 1 + length
  }

  /** Writes a byte array, or nil for undefined. Go distinguishes a nil slice from an empty one. */
  optional(value: Uint8Array | undefined): void {
    if (value === undefined) this.nil()
    else this.string(value)
  }
}
