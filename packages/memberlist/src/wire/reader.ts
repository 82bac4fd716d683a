import type { RejectionReason } from './rejection.ts'
import { EMPTY, type Span } from './span.ts'
import { CONTAINER, ILLEGAL, lengthSize, PAIRS, VALUE_FORMS } from './value-forms.ts'

/** The maximum nesting depth inside a skipped value. Go's codec has the same limit. */
export const MAX_SKIP_DEPTH = 1024

/**
 * Limits the number of entries in a struct. It also limits how many unknown values we skip in one
 * struct, including nested values. A huge struct would be costly, because a stream parses it again
 * whenever more bytes arrive. The protocol's structs have at most 8 entries, and later releases
 * will not need thousands.
 */
const MAX_STRUCT_VALUES = 2_048

/**
 * The result of `readField` for a key that the struct does not have. The caller skips its value.
 */
export const UNKNOWN_FIELD = -1

/** The keys of a struct, in Go's order. Decoders refer to a key by its position here. */
export class Fields {
  /** Each key in its encoded form: a fixraw header, followed by the name. */
  readonly encoded: readonly Uint8Array[]

  constructor(...names: readonly string[]) {
    this.encoded = names.map((name) => {
      if (name.length === 0 || name.length > 31)
        throw new RangeError(`A field name must have 1 to 31 characters: "${name}".`)
      return Uint8Array.from([0xa0 | name.length, ...name].map(toByte))
    })
  }
}

function toByte(value: number | string): number {
  return typeof value === 'number' ? value : value.charCodeAt(0)
}

/**
 * Reads msgpack. Invalid input never makes it throw. The first error sets `failure` and
 * `failureOffset`, and moves to the end of the input. All later reads then fail as well and change
 * nothing, so a decoder needs to check only once per field. Reading allocates nothing.
 *
 * The reader accepts the same input as Go's decoder: strings and byte arrays in any raw, str or bin
 * form, integers in any form whose value fits, nil as the zero value of any type, and 0 and 1 as
 * booleans. Unlike Go, it rejects arrays in place of structs or bytes, which no known program
 * sends.
 *
 * Each message type has a decoder, such as `decodeAck(reader, view)`. It reads the struct after the
 * type byte into a reusable object, called a view. On invalid input it returns false, `failure` has
 * the reason, and the view must not be used.
 *
 * The reason 'truncated' means that the bytes may be the start of a valid message, so a stream
 * waits for more. All other reasons are final.
 */
export class Reader {
  bytes: Uint8Array = EMPTY
  position = 0
  end = 0
  failure: RejectionReason | undefined = undefined
  failureOffset = 0
  private skipped = 0

  reset(bytes: Uint8Array, start = 0, end: number = bytes.length): void {
    if (start < 0 || start > end || end > bytes.length) {
      throw new RangeError(`The range ${start} to ${end} is not within ${bytes.length} bytes.`)
    }
    this.bytes = bytes
    this.position = start
    this.end = end
    this.failure = undefined
    this.failureOffset = 0
    this.skipped = 0
  }

  /** Records an error, unless there already is one, and makes all later reads fail. */
  fail(reason: RejectionReason, offset: number = this.position): void {
    if (this.failure === undefined) {
      this.failure = reason
      this.failureOffset = offset
    }
    this.position = this.end
  }

  /**
   * Returns the next byte. At the end of the input, it fails with 'truncated' and returns -1, which
   * callers cannot mistake for the first byte of a valid value.
   */
  private next(): number {
    if (this.position < this.end) return this.bytes[this.position++]
    this.fail('truncated')
    return -1
  }

  /** Reads a map header and returns the number of entries, or 0 for nil and after an error. */
  readMapHeader(): number {
    const at = this.position
    const lead = this.next()
    this.skipped = 0
    if ((lead & 0xf0) === 0x80) return lead & 0x0f
    if (lead === 0xc0) return 0
    const isMap = lead === 0xde || lead === 0xdf
    const entries = isMap ? this.unsigned(lead === 0xde ? 2 : 4) : 0
    if (isMap && entries <= MAX_STRUCT_VALUES) return entries
    this.fail('malformed', at)
    return 0
  }

  /**
   * Reads a key and returns its index in `fields`, or UNKNOWN_FIELD. To save time, the search
   * starts at the index `expected`. Go sends keys in sorted order, so callers normally pass the
   * previous field's index plus one.
   */
  readField(fields: Fields, expected: number): number {
    const { bytes, position, end } = this
    const { encoded } = fields
    const lead = bytes[position]
    const letter = bytes[position + 1]
    for (let index = expected; index < encoded.length; index++) {
      const key = encoded[index]
      if (key[0] !== lead || key[1] !== letter) continue
      const { length } = key
      let offset = 2
      while (offset < length && bytes[position + offset] === key[offset]) offset++
      if (offset === length && position + length <= end) {
        this.position = position + length
        return index
      }
    }
    return this.findField(encoded)
  }

  /**
   * The slow path of `readField`, for a key that is unknown, is out of order, or is not encoded as
   * a fixraw string.
   */
  private findField(encoded: readonly Uint8Array[]): number {
    const length = this.rawLength()
    if (length <= 0) return UNKNOWN_FIELD
    const start = this.position
    this.position = start + length
    for (let index = 0; index < encoded.length; index++) {
      const key = encoded[index]
      if (key.length !== length + 1) continue
      let offset = 0
      while (offset < length && this.bytes[start + offset] === key[offset + 1]) offset++
      if (offset === length) return index
    }
    return UNKNOWN_FIELD
  }

  /**
   * Reads an integer from 0 to `maximum` (at most 2^53 - 1). Returns 0 for nil and after an error.
   */
  readUnsigned(maximum: number): number {
    const at = this.position
    const lead = this.next()
    const value = lead < 0x80 ? lead : this.integer(lead, at)
    if (value <= maximum && value >= 0) return value
    this.fail('out-of-range', at)
    return 0
  }

  /** Reads the integer that follows a lead byte other than a positive fixint. */
  private integer(lead: number, at: number): number {
    if (lead >= 0xcc && lead <= 0xcf) return this.unsigned(1 << (lead - 0xcc))
    if (lead >= 0xd0 && lead <= 0xd3) return this.signed(1 << (lead - 0xd0))
    if (lead === 0xc0) return 0
    if (lead >= 0xe0) return lead - 0x100
    this.fail('malformed', at)
    return 0
  }

  /**
   * Reads a big-endian integer, or 0 on failure. Values above 2^53 are rounded, but no field
   * accepts them.
   */
  private unsigned(size: number): number {
    const at = this.position
    if (size > this.end - at) {
      this.fail('truncated')
      return 0
    }
    this.position = at + size
    let value = 0
    for (let index = 0; index < size; index++) value = value * 256 + this.bytes[at + index]
    return value
  }

  /** Reads a signed integer. Any negative value is returned as -1, since no field accepts one. */
  private signed(size: number): number {
    const at = this.position
    const value = this.unsigned(size)
    return this.failure === undefined && this.bytes[at] >= 0x80 ? -1 : value
  }

  readBoolean(): boolean {
    const at = this.position
    const lead = this.next()
    if (lead === 0xc3 || lead === 1) return true
    if (lead !== 0xc2 && lead !== 0 && lead !== 0xc0) this.fail('malformed', at)
    return false
  }

  /** Reads a string or byte array into `span`. For nil and after an error, the span is cleared. */
  readSpan(span: Span): void {
    const at = this.position
    // The fast path for the common case, a complete fixraw string.
    if (at < this.end) {
      const lead = this.bytes[at]
      const after = at + 1 + (lead & 0x1f)
      if ((lead & 0xe0) === 0xa0 && after <= this.end) {
        this.position = after
        span.set(this.bytes, at + 1, after)
        return
      }
    }
    const length = this.rawLength()
    if (length < 0) {
      span.clear()
      return
    }
    const start = this.position
    this.position = start + length
    span.set(this.bytes, start, start + length)
  }

  /**
   * Reads the header of a string or byte array, and returns its length. Fails if the content is
   * truncated. Returns -1 for nil and after an error.
   */
  private rawLength(): number {
    const at = this.position
    const lead = this.next()
    let length = 0
    if ((lead & 0xe0) === 0xa0) length = lead & 0x1f
    else if (lead === 0xd9 || lead === 0xc4) length = this.unsigned(1)
    else if (lead === 0xda || lead === 0xc5) length = this.unsigned(2)
    else if (lead === 0xdb || lead === 0xc6) length = this.unsigned(4)
    else {
      if (lead !== 0xc0) this.fail('malformed', at)
      return -1
    }
    if (this.failure !== undefined) return -1
    if (length > this.end - this.position) {
      this.fail('truncated')
      return -1
    }
    return length
  }

  skip(depth = 0): void {
    const at = this.position
    const lead = this.next()
    if (lead < 0) return
    const kind = VALUE_FORMS[lead]
    let length = kind & 0xff
    length += this.unsigned(lengthSize(kind))
    if (kind & ILLEGAL || ++this.skipped > MAX_STRUCT_VALUES) this.fail('malformed', at)
    if (!(kind & CONTAINER)) {
      if (length > this.end - this.position) this.fail('truncated')
      else this.position += length
      return
    }
    if (depth >= MAX_SKIP_DEPTH) this.fail('malformed', at)
    if (kind & PAIRS) length *= 2
    // Each value takes at least one byte, so the size of the input limits this loop.
    for (let index = 0; index < length && this.failure === undefined; index++) this.skip(depth + 1)
  }
}

export function readerOf({ bytes, start, end }: Pick<Span, 'bytes' | 'start' | 'end'>): Reader {
  const reader = new Reader()
  reader.reset(bytes, start, end)
  return reader
}
