// LevelDB's logs and its manifest share one layout:
//
//     file       blocks of 32 KiB, which no fragment crosses
//     fragment   checksum u32 | length u16 | type u8 | a record, or a part of a record
import { Buffer } from 'node:buffer'
import { Cursor, crc32c, masked, type Version } from './bytes.ts'

const BLOCK_BYTES = 32_768
const HEADER_BYTES = 7
const [WHOLE_RECORD, FIRST_PART, LAST_PART] = [1, 2, 4]
/** A batch begins with its first sequence number u64 and its count u32. */
const BATCH_HEADER_BYTES = 12

export function* versionsInLog(file: Buffer): Generator<Version> {
  for (const batch of recordsIn(file)) {
    const cursor = new Cursor(batch, BATCH_HEADER_BYTES)
    for (let index = 0; cursor.leftBytes > 0; index++) {
      const [hasValue, key] = [cursor.byte() === 1, cursor.bytes()]
      const value = hasValue ? cursor.bytes() : undefined
      yield { key, value, sequence: batch.readUIntLE(0, 6) + index, isIntact: true }
    }
  }
}

/** Like LevelDB, this skips the rest of a block after a broken fragment. */
export function* recordsIn(file: Buffer): Generator<Buffer> {
  let parts: Buffer[] | undefined
  for (let start = 0; start < file.length; start += BLOCK_BYTES) {
    const block = file.subarray(start, start + BLOCK_BYTES)
    for (let at = 0, end = 0; at + HEADER_BYTES <= block.length; at = end) {
      const typeAt = at + HEADER_BYTES - 1
      end = at + HEADER_BYTES + block.readUInt16LE(at + 4)
      if (end > block.length || block.readUInt32LE(at) !== masked(crc32c(block, typeAt, end))) {
        parts = undefined
        break
      }
      const type = block[typeAt]
      if (type === WHOLE_RECORD || type === FIRST_PART) parts = []
      parts?.push(block.subarray(typeAt + 1, end))
      if (type !== WHOLE_RECORD && type !== LAST_PART) continue
      if (parts !== undefined) yield Buffer.concat(parts)
      parts = undefined
    }
  }
}
