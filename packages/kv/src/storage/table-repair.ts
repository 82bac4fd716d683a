// Writes a damaged table anew, so that LevelDB can safely read every record that is still whole.
import { Buffer } from 'node:buffer'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ByteWriter } from '@hearsay/memberlist/wire'
import { recordOf } from './checked-record.ts'
import type { StoredPair } from './database.ts'
import { DELETION, inTableOrder, pairsOf, SUFFIX_BYTES, VALUE } from './table-entries.ts'
import { checksum, damagedTables, FOOTER_BYTES, MAGIC, searchBlocks } from './tables.ts'

/** The offset 0, the number of offsets, and no compression. */
const BLOCK_END = Buffer.from([0, 0, 0, 0, 1, 0, 0, 0, 0])

/** Links to the files keep the originals. */
export async function repairTables(directory: string): Promise<void> {
  for await (const { name, table, blocks = searchBlocks(table) } of damagedTables(directory)) {
    const pairs = blocks.flatMap((block) => pairsOf(table, block)).filter(isWhole)
    // LevelDB asserts this order, and a damaged key can break it.
    pairs.sort(inTableOrder)
    await rm(join(directory, name))
    await writeFile(join(directory, name), encodeTable(pairs, table.length))
  }
}

/** A deletion has no checksum, but without it an older value would come back. */
function isWhole([key, value]: StoredPair): boolean {
  const type = key.at(-SUFFIX_BYTES)
  if (type === DELETION) return value.length === 0
  return type === VALUE && recordOf(key.subarray(0, -SUFFIX_BYTES), value) !== undefined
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
