// Records travel to the storage's thread, and lie on the disk, one after another in this layout:
//
//     record   checksum u32 | length of the key u16 | length of the value i32 | key | value
//     key      space u8 | the key's or the name's bytes
//
// A length of -1 removes the key. The checksum covers the rest of the record.
import { Buffer } from 'node:buffer'
import { crc32 } from '@hearsay/memberlist/internal'
import type { StorageBatch, StoredEntry } from './storage.ts'

export const MIB = 1_048_576
export const HEAD_BYTES = 10
export const spaces = { entry: 0x65, meta: 0x6d } as const
const REMOVED = -1

export function bytesOf({ entries = [], meta = [] }: StorageBatch): number {
  let bytes = (entries.length + meta.length) * (HEAD_BYTES + 1)
  for (const { key, record } of entries) bytes += key.length + (record?.length ?? 0)
  for (const [name, record] of meta) bytes += Buffer.byteLength(name) + (record?.length ?? 0)
  return bytes
}

/** Returns a buffer that shares its memory with no other, so that it can move to another thread. */
export function pack(batches: readonly StorageBatch[]): Buffer<ArrayBuffer> {
  const records = Buffer.allocUnsafeSlow(batches.reduce((sum, batch) => sum + bytesOf(batch), 0))
  let at = 0
  const add = (space: number, key: Uint8Array, value: Uint8Array | undefined): void => {
    records.writeUInt16LE(1 + key.length, at + 4)
    records.writeInt32LE(value?.length ?? REMOVED, at + 6)
    records[at + HEAD_BYTES] = space
    records.set(key, at + HEAD_BYTES + 1)
    if (value !== undefined) records.set(value, keyEnd(records, at))
    const end = recordEnd(records, at)
    records.writeUInt32LE(crc32(records, at + 4, end), at)
    at = end
  }
  for (const { entries = [], meta = [] } of batches) {
    for (const { key, record } of entries) add(spaces.entry, key, record)
    for (const [name, record] of meta) add(spaces.meta, Buffer.from(name), record)
  }
  return records
}

/** Returns views of the entries among these records, none of which may be a removal. */
export function entriesIn(memory: ArrayBuffer): StoredEntry[] {
  const records = new Uint8Array(memory)
  const entries: StoredEntry[] = []
  for (let at = 0, end = 0; at < records.length; at = end) {
    const [keyAt, valueAt] = [at + HEAD_BYTES + 1, keyEnd(records, at)]
    end = recordEnd(records, at)
    if (records[at + HEAD_BYTES] !== spaces.entry) continue
    const key = new Uint8Array(memory, keyAt, valueAt - keyAt)
    entries.push({ key, record: new Uint8Array(memory, valueAt, end - valueAt) })
  }
  return entries
}

export function keyEnd(records: Uint8Array, at: number): number {
  return at + HEAD_BYTES + (records[at + 4] | (records[at + 5] << 8))
}

export function recordEnd(records: Uint8Array, at: number): number {
  return keyEnd(records, at) + Math.max(0, wordAt(records, at + 6))
}

export function isRemoval(records: Uint8Array, at: number): boolean {
  return wordAt(records, at + 6) === REMOVED
}

export function isIntact(records: Uint8Array, at: number): boolean {
  const end = recordEnd(records, at)
  return end <= records.length && crc32(records, at + 4, end) === wordAt(records, at) >>> 0
}

function wordAt(bytes: Uint8Array, at: number): number {
  return bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)
}
