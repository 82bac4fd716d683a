import { Buffer } from 'node:buffer'
import { crc32 } from './crc32.ts'

/*
 * The layout of keys and values in LevelDB:
 *
 *     stored key     space u8 | the key's or the name's bytes
 *     stored value   checksum u32 | record
 *
 * LevelDB reads the blocks of its tables without verifying their checksums, so each record has its
 * own checksum, which covers the stored key and the record.
 */
export const CHECKSUM_BYTES = 4

/**
 * The first byte of a stored key says whether the record is an entry, metadata of the replica, or
 * the ledger (the count and checksum of all records).
 */
export const spaces = { entry: 0x65, meta: 0x6d, ledger: 0x6c } as const

export const ledgerKey = Buffer.from([spaces.ledger])

export function storedKey(space: number, key: Uint8Array): Buffer {
  const stored = Buffer.allocUnsafe(1 + key.length)
  stored[0] = space
  stored.set(key, 1)
  return stored
}

/** Returns the value to store in LevelDB: a checksum of four bytes, followed by the record. */
export function storedValue(key: Uint8Array, record: Uint8Array): Buffer {
  const stored = Buffer.allocUnsafe(CHECKSUM_BYTES + record.length)
  stored.set(record, CHECKSUM_BYTES)
  stored.writeUInt32LE(computeChecksum(key, stored), 0)
  return stored
}

export function checksumOf(stored: Buffer): number {
  return stored.readUInt32LE(0)
}

/**
 * Returns the record inside a stored value, without copying it. Returns undefined if the checksum
 * is wrong.
 */
export function recordOf(key: Uint8Array, stored: Buffer): Buffer | undefined {
  return hasRightChecksum(key, stored) ? stored.subarray(CHECKSUM_BYTES) : undefined
}

export function hasRightChecksum(key: Uint8Array, stored: Buffer): boolean {
  return stored.length >= CHECKSUM_BYTES && computeChecksum(key, stored) === checksumOf(stored)
}

function computeChecksum(key: Uint8Array, stored: Buffer): number {
  return crc32(stored, CHECKSUM_BYTES, crc32(key, 0, 0))
}
