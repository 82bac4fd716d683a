import { Buffer } from 'node:buffer'

export const EMPTY: Uint8Array = new Uint8Array(0)

/** Copies the bytes. `slice` would not do, because on a Buffer it shares the memory. */
export function copyBytes(bytes: Uint8Array, start = 0, end: number = bytes.length): Uint8Array {
  return new Uint8Array(bytes.subarray(start, end))
}

/**
 * @internal Copies bytes for the application. The copy is not in Node's shared pool, so its `buffer`
 * shows no other data, and keeping it holds no other memory.
 */
export function ownBuffer(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length)
  copy.set(bytes)
  return copy
}

/** @internal Returns the bytes as a Buffer that shares their memory. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}

export function equalBytes(one: Uint8Array, other: Uint8Array): boolean {
  if (one === other) return true
  if (one.length !== other.length) return false
  for (let index = 0; index < one.length; index++) if (one[index] !== other[index]) return false
  return true
}

/** Up to this many bytes, copying in a loop is faster than the built-in `set`. */
export const COPY_BY_LOOP = 24

/** Copies the range [start, end) of `from` into `to`, at the offset `at`. */
export function copyInto(
  to: Uint8Array,
  at: number,
  from: Uint8Array,
  start: number,
  end: number,
): void {
  if (end - start > COPY_BY_LOOP) to.set(from.subarray(start, end), at)
  else for (let index = start; index < end; index++) to[at + index - start] = from[index]
}

/**
 * A range of bytes in a buffer that the span does not own. Decoders return names, addresses and
 * metadata as spans, to avoid copies. The next message reuses the span, so copy the bytes to keep
 * them.
 */
export class Span {
  bytes: Uint8Array = EMPTY
  start = 0
  end = 0
  /** Whether the field was missing or nil. Go distinguishes a nil slice from an empty one. */
  isNil = true

  get length(): number {
    return this.end - this.start
  }

  clear(): void {
    this.bytes = EMPTY
    this.start = 0
    this.end = 0
    this.isNil = true
  }

  set(bytes: Uint8Array, start: number, end: number): void {
    this.bytes = bytes
    this.start = start
    this.end = end
    this.isNil = false
  }

  equals(other: Uint8Array): boolean {
    const length = this.end - this.start
    if (other.length !== length) return false
    for (let index = 0; index < length; index++) {
      if (this.bytes[this.start + index] !== other[index]) return false
    }
    return true
  }

  /** Returns a view of the bytes, which shares the original buffer. */
  view(): Uint8Array {
    return this.bytes.subarray(this.start, this.end)
  }

  copy(): Uint8Array {
    return copyBytes(this.bytes, this.start, this.end)
  }
}
