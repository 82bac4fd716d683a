// The layout of LevelDB's tables:
//
//     table   data blocks | other blocks | index block, with the place of each data block | footer
//     block   pairs | offsets u32 | number of offsets u32 | compression u8 | checksum u32
//     pair    lengths of the key's shared part, of its own part and of the value | own part | value
//     key     stored key | type u8 | sequence number u56
import { Buffer } from 'node:buffer'
import { Cursor, crc32c, masked, type Version } from './bytes.ts'

const FOOTER_BYTES = 48
const MAGIC = Buffer.from('57fb808b247547db', 'hex')
const SUFFIX_BYTES = 8
const MAX_KEY_BYTES = 65_535 + SUFFIX_BYTES
const [DELETION, VALUE] = [0, 1]
const SNAPPY = 1

interface Block {
  readonly content: Buffer
  readonly isIntact: boolean
}

export function* versionsInTable(table: Buffer): Generator<Version> {
  for (const { content, isIntact } of dataBlocks(table)) {
    for (const [key, value] of pairsIn(content)) {
      const end = key.length - SUFFIX_BYTES
      const isDeletion = key[end] === DELETION && value.length === 0
      if (!isDeletion && key[end] !== VALUE) continue
      const sequence = key.readUIntLE(end + 1, 6)
      yield { key: key.subarray(0, end), value: isDeletion ? undefined : value, sequence, isIntact }
    }
  }
}

export function hasIntactBlock(table: Buffer): boolean {
  return dataBlocks(table).some(({ isIntact }) => isIntact)
}

function* dataBlocks(table: Buffer): Generator<Block> {
  const footer = new Cursor(table.subarray(-FOOTER_BYTES))
  const [, , start, length] = Array.from({ length: 4 }, () => footer.number())
  const index = blockAt(table, start, length)
  if (!index.isIntact || !table.subarray(-MAGIC.length).equals(MAGIC)) {
    yield* searchBlocks(table)
    return
  }
  for (const [, value] of pairsIn(index.content)) {
    const place = new Cursor(value)
    yield blockAt(table, place.number(), place.number())
  }
}

/**
 * Finds the blocks of a table without its index. A block ends where the next four bytes are its
 * checksum. The search finds nothing after the first damaged block.
 */
function* searchBlocks(table: Buffer): Generator<Block> {
  for (let start = 0, end = 0, crc = -1; end + 4 < table.length;) {
    crc = crc32c(table, end, ++end, crc)
    if (table.readUInt32LE(end) !== masked(crc)) continue
    yield blockAt(table, start, end - 1 - start)
    start = end += 4
    crc = -1
  }
}

function blockAt(table: Buffer, start: number, length: number): Block {
  const end = start + length
  const isIntact =
    end + 5 <= table.length && table.readUInt32LE(end + 1) === masked(crc32c(table, start, end + 1))
  const content = table.subarray(start, end)
  return { content: isIntact && table[end] === SNAPPY ? expanded(content) : content, isIntact }
}

/** Stops at the first malformed pair. */
function* pairsIn(block: Buffer): Generator<[key: Buffer, value: Buffer]> {
  const countAt = block.length - 4
  if (countAt < 0) return
  const end = countAt - 4 * block.readUInt32LE(countAt)
  const cursor = new Cursor(block.subarray(0, Math.max(0, end)))
  for (let key = Buffer.alloc(0); cursor.leftBytes > 0;) {
    const [shared, ownBytes, valueBytes] = [cursor.number(), cursor.number(), cursor.number()]
    const [own, value, keyBytes] = [
      cursor.bytes(ownBytes),
      cursor.bytes(valueBytes),
      shared + ownBytes,
    ]
    if (cursor.leftBytes < 0 || shared > key.length) return
    if (keyBytes <= SUFFIX_BYTES || keyBytes > MAX_KEY_BYTES) return
    key = Buffer.concat([key.subarray(0, shared), own])
    yield [key, value]
  }
}

/**
 * Decodes Snappy. No release compressed its tables, but any other program that opens a LevelDB turns
 * its log into a compressed table. See https://github.com/google/snappy/blob/main/format_description.txt.
 */
function expanded(block: Buffer): Buffer {
  const cursor = new Cursor(block)
  const result = Buffer.alloc(cursor.number())
  const integer = (bytes: number): number => cursor.bytes(bytes).readUIntLE(0, bytes)
  for (let at = 0; cursor.leftBytes > 0;) {
    const tag = cursor.byte()
    const [kind, rest] = [tag & 3, tag >> 2]
    if (kind === 0) {
      at += cursor.bytes(1 + (rest < 60 ? rest : integer(rest - 59))).copy(result, at)
      continue
    }
    const back = kind === 1 ? ((rest >> 3) << 8) | cursor.byte() : integer(2 * kind - 2)
    const end = at + (kind === 1 ? 4 + (rest & 7) : 1 + rest)
    for (; at < end; at++) result[at] = result[at - back]
  }
  return result
}
