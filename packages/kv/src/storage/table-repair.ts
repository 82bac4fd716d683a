// Writes a damaged table anew, so that LevelDB can safely read every record that is still whole.
import { join } from 'node:path'
import { recordOf } from './checked-record.ts'
import type { StoredPair } from './database.ts'
import { DELETION, inTableOrder, pairsOf, SUFFIX_BYTES, VALUE } from './table-entries.ts'
import { replaceTable } from './table-writer.ts'
import { damagedTables, searchBlocks } from './tables.ts'

/** Links to the files keep the originals. */
export async function repairTables(directory: string): Promise<void> {
  for await (const { name, table, blocks = searchBlocks(table) } of damagedTables(directory)) {
    const pairs = blocks.flatMap((block) => pairsOf(table, block)).filter(isWhole)
    // LevelDB asserts this order, and a damaged key can break it.
    pairs.sort(inTableOrder)
    await replaceTable(join(directory, name), pairs, table.length)
  }
}

/** A deletion has no checksum, but without it an older value would come back. */
function isWhole([key, value]: StoredPair): boolean {
  const type = key.at(-SUFFIX_BYTES)
  if (type === DELETION) return value.length === 0
  return type === VALUE && recordOf(key.subarray(0, -SUFFIX_BYTES), value) !== undefined
}
