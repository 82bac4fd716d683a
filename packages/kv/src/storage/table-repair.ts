// Writes a damaged table anew, so that LevelDB can safely read every record that is still whole.
//
//     content   entries | offsets u32 | number of offsets u32
//     entry     lengths of the key's shared part, of its own part and of the value | own part | value
//     key       stored key | type u8 | sequence number u56
import { Buffer } from 'node:buffer'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'
import { recordOf } from './checked-record.ts'
import type { StoredPair } from './database.ts'
import { type Block, checksum, damagedTables, FOOTER_BYTES, MAGIC, searchBlocks } from './tables.ts'

const SUFFIX_BYTES = 8
const [DELETION, VALUE] = [0, 1]
/** The offset 0, the number of offsets, and no compression. */
const BLOCK_END = Buffer.from([0, 0, 0, 0, 1, 0, 0, 0, 0])

/** Links to the files keep the originals. */
export async function repairTables(directory: string): Promise<void> {
  for await (const { name, table, blocks = searchBlocks(table) } of damagedTables(directory)) {
    const pairs = blocks.flatMap((block) => pairsOf(table, block)).filter(isWhole)
    await rm(join(directory, name))
    await writeFile(join(directory, name), encodeTable(pairs.sort(inTableOrder), table.length))
  }
}

/** Reads as far as the block makes sense. */
function pairsOf(table: Buffer, [start, end]: Block): StoredPair[] {
  const countAt = end - 5
  if (countAt < start) return []
  const entriesEnd = Math.max(start, countAt - 4 * table.readUInt32LE(countAt))
  const reader = new ByteReader(table.subarray(start, entriesEnd))
  const pairs: StoredPair[] = []
  for (let key = Buffer.alloc(0); reader.left > 0; ) {
    const [shared, own, valueBytes] = [reader.uint(key.length), reader.uint(), reader.uint()]
    key = Buffer.concat([key.subarray(0, shared), reader.raw(own)])
    const value = Buffer.from(reader.raw(valueBytes))
    if (reader.failed || key.length <= SUFFIX_BYTES) break
    pairs.push([key, value])
  }
  return pairs
}

/** A deletion has no checksum, but without it an older value would come back. */
function isWhole([key, value]: StoredPair): boolean {
  const type = key.at(-SUFFIX_BYTES)
  if (type === DELETION) return value.length === 0
  return type === VALUE && recordOf(key.subarray(0, -SUFFIX_BYTES), value) !== undefined
}

/** LevelDB asserts this order, and a damaged key can break it. */
function inTableOrder([one]: StoredPair, [other]: StoredPair): number {
  const suffixOf = (key: Buffer): bigint => key.readBigUInt64LE(key.length - SUFFIX_BYTES)
  const byKey = one.subarray(0, -SUFFIX_BYTES).compare(other.subarray(0, -SUFFIX_BYTES))
  return byKey || Number(suffixOf(other) - suffixOf(one))
}

/** @param length LevelDB looks for the footer where the original had it */
function encodeTable(pairs: StoredPair[], length: number): Buffer {
  const writer = new ByteWriter(length)
  /** Gives the place of the block, as the index and the footer have it. */
  const add = (entries: StoredPair[]): Buffer => {
    const [start, content] = [writer.length, encodeBlock(entries)]
    const sum = Buffer.alloc(4)
    sum.writeUInt32LE(checksum(content, [0, content.length]))
    writer.raw(content).raw(sum)
    return Buffer.from(
      new ByteWriter()
        .uint(start)
        .uint(content.length - 1)
        .take(),
    )
  }
  const data = add(pairs)
  const places = [add([]), add(pairs.slice(-1).map(([lastKey]) => [lastKey, data]))]
  const footer = Buffer.concat(places, FOOTER_BYTES - MAGIC.length)
  const padded = Buffer.concat([writer.take()], length - FOOTER_BYTES)
  return Buffer.concat([padded, footer, MAGIC])
}

function encodeBlock(pairs: StoredPair[]): Uint8Array {
  const writer = new ByteWriter()
  let before: Buffer = Buffer.alloc(0)
  for (const [key, value] of pairs) {
    let shared = 0
    while (shared < key.length && key[shared] === before[shared]) shared++
    const own = key.subarray(shared)
    writer.uint(shared).uint(own.length).uint(value.length).raw(own).raw(value)
    before = key
  }
  return writer.raw(BLOCK_END).take()
}
