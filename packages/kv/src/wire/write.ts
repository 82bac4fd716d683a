import { Buffer } from 'node:buffer'
import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'
import { kvLimits } from '../limits.ts'
import { MAX_COUNTER, MAX_MS, type Origin, Write } from '../replica/write.ts'
import type { Field } from './fields.ts'

const RECORD_VERSION = 1
export const DELETE = 0x01
export const EXPIRES = 0x02
export const VALUE = 0x04

/**
 * Encodes the origins in a message. An origin is written out at its first use, and later writes refer
 * to it by its index:
 *
 *     origin   index uint | if the index is new: id 8 bytes, name text
 */
export class OriginTable {
  private readonly places = new Map<string, number>()
  private last: Origin | undefined
  private lastPlace = 0
  private readonly read: Origin[] = []

  write(writer: ByteWriter, origin: Origin): void {
    const { id, name } = origin
    const place = origin === this.last ? this.lastPlace : this.places.get(id + name)
    this.last = origin
    this.lastPlace = place ?? this.places.size
    writer.uint(this.lastPlace)
    if (place !== undefined) return
    this.places.set(id + name, this.places.size)
    originId.write(writer, id)
    writer.text(name)
  }

  decode(reader: ByteReader): Origin {
    const place = reader.uint(this.read.length)
    if (place < this.read.length) return this.read[place]
    const origin = { id: originId.read(reader), name: reader.text(kvLimits.nameBytes) }
    if (!reader.failed) this.read.push(origin)
    return origin
  }
}

type Origins = Pick<OriginTable, 'write' | 'decode'>

/**
 * Encodes and decodes the origin (the writing process) of a stored record, in the format of
 * `OriginTable`. Consecutive records usually have the same origin, so the last one is cached.
 */
class RecordOrigins implements Origins {
  private last: { readonly origin: Origin; readonly bytes: Uint8Array } | undefined

  write(writer: ByteWriter, origin: Origin): void {
    writer.raw(origin === this.last?.origin ? this.last.bytes : this.keep(origin))
  }

  decode(reader: ByteReader): Origin {
    if (this.last !== undefined && reader.skip(this.last.bytes)) return this.last.origin
    const origin = new OriginTable().decode(reader)
    if (!reader.failed) this.keep(origin)
    return origin
  }

  private keep(origin: Origin): Uint8Array {
    const writer = new ByteWriter()
    new OriginTable().write(writer, origin)
    this.last = { origin, bytes: writer.take() }
    return this.last.bytes
  }
}

const recordOrigins = new RecordOrigins()

export const originId: Field<string> = {
  write: (writer, id) => writer.raw(Buffer.from(id, 'hex')),
  read: (reader) => {
    const bytes = reader.raw(8)
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('hex')
  },
}

/**
 * Encodes a write in this layout:
 *
 *     write   flags u8 (1 delete, 2 expires, 4 has a value) | key text | origin | number uint
 *             | ms uint | counter uint | expires uint, if flagged | value bytes, if flagged
 */
function writeWrite(writer: ByteWriter, origins: Origins, write: Write): void {
  const { value, expiresAt, stamp } = write
  writer.byte(
    (write.isDelete ? DELETE : 0) |
      (expiresAt > 0 ? EXPIRES : 0) |
      (value === undefined ? 0 : VALUE),
  )
  writer.text(write.key)
  origins.write(writer, write.origin)
  writer.uint(write.number)
  writer.uint(stamp.ms)
  writer.uint(stamp.counter)
  if (expiresAt > 0) writer.uint(expiresAt)
  if (value !== undefined) writer.bytes(value)
}

/**
 * Reads a write, or returns undefined if the reader has failed. The write's value is a view of the
 * reader's bytes.
 */
export function readWrite(
  reader: ByteReader,
  origins: Origins,
  flags = reader.byte(),
): Write | undefined {
  const isDelete = (flags & DELETE) !== 0
  if (flags > 7 || (isDelete && flags !== DELETE)) reader.fail()
  const key = reader.text(kvLimits.keyBytes)
  const origin = origins.decode(reader)
  const number = reader.uint()
  const stamp = { ms: reader.uint(MAX_MS), counter: reader.uint(MAX_COUNTER) }
  const expiresAt = (flags & EXPIRES) === 0 ? 0 : reader.uint()
  const value = (flags & VALUE) === 0 ? undefined : reader.bytes(kvLimits.valueBytes)
  if (key === '' || number === 0 || ((flags & EXPIRES) !== 0 && expiresAt === 0)) reader.fail()
  if (reader.failed) return undefined
  return new Write({ key, stamp, origin, number, isDelete, expiresAt, value })
}

/**
 * The encoding of a list of writes:
 *
 *     writes   count uint | count x write
 */
export const writes: Field<readonly Write[]> = {
  write: (writer, value) => {
    const origins = new OriginTable()
    writer.uint(value.length)
    for (const write of value) writeWrite(writer, origins, write)
  },
  read: (reader) => {
    const origins = new OriginTable()
    // The smallest encoded write takes 7 bytes.
    const count = reader.count(7)
    const read: Write[] = []
    for (let index = 0; index < count && !reader.failed; index++) {
      const write = readWrite(reader, origins)
      if (write !== undefined) read.push(write)
    }
    return read
  },
}

/** The maximum number of bytes that an encoded write takes in addition to its key and value. */
export const WRITE_HEADER_BYTES = 1 + 2 + 2 + 8 + 2 + kvLimits.nameBytes + 8 + 7 + 3 + 8 + 4

/** Returns the write without its value if that is large. Members fetch large values separately. */
export function withoutLargeValue(write: Write): Write {
  return isLarge(write) ? write.withoutValue() : write
}

export function bytesWithoutLargeValue(write: Write): number {
  const valueBytes = isLarge(write) ? 0 : write.valueBytes
  return WRITE_HEADER_BYTES + write.keyBytes + valueBytes
}

function isLarge({ valueBytes }: Write): boolean {
  return valueBytes > kvLimits.pushValueBytes
}

/**
 * Encodes a write for the storage:
 *
 *     record   version u8 = 1 | write, as in a message
 *
 * @param writer records that are stored together can share a writer, and so share one buffer
 */
export function encodeRecord(
  write: Write,
  writer = new ByteWriter(64 + write.key.length + write.valueBytes),
): Uint8Array {
  writer.byte(RECORD_VERSION)
  writeWrite(writer, recordOrigins, write)
  return writer.take()
}

export function decodeRecord(bytes: Uint8Array): Write | undefined {
  const reader = new ByteReader(bytes)
  if (reader.byte() !== RECORD_VERSION) return undefined
  const write = readWrite(reader, recordOrigins)
  return reader.left > 0 ? undefined : write
}
