import { Buffer } from 'node:buffer'
import { crc32 } from 'node:zlib'

/*
 *     stored key     space u8 | the key's or the name's bytes
 *     stored value   checksum u32 | record
 *
 * LevelDB reads the blocks of its tables without looking at their checksums, so each record has
 * one of its own, over the stored key and the record.
 */
export const CHECKSUM_BYTES = 4

/** The first byte of a stored key tells entries, meta records and the ledger apart. */
export const spaces = { entry: 0x65, meta: 0x6d, ledger: 0x6c } as const

export function storedKey(space: number, key: Uint8Array): Buffer {
  const stored = Buffer.allocUnsafe(1 + key.length)
  stored[0] = space
  stored.set(key, 1)
  return stored
}

/** The value to store: a checksum of four bytes, then the record. */
export function storedValue(key: Uint8Array, record: Uint8Array): Buffer {
  const stored = Buffer.allocUnsafe(CHECKSUM_BYTES + record.length)
  stored.set(record, CHECKSUM_BYTES)
  stored.writeUInt32LE(crc32(record, crc32(key)), 0)
  return stored
}

export function checksumOf(stored: Buffer): number {
  return stored.readUInt32LE(0)
}

/** Returns the record as a view. Undefined if the checksum is wrong. */
export function recordOf(key: Uint8Array, stored: Buffer): Buffer | undefined {
  if (stored.length < CHECKSUM_BYTES) return undefined
  const record = stored.subarray(CHECKSUM_BYTES)
  return crc32(record, crc32(key)) === checksumOf(stored) ? record : undefined
}
