// Rewrites damaged tables, so that LevelDB can safely read every record in them that is still
// intact.
import { join } from 'node:path'
import { recordOf } from './checked-record.ts'
import type { StoredPair } from './database.ts'
import { DELETION, inTableOrder, pairsOf, SUFFIX_BYTES, VALUE } from './table-entries.ts'
import { replaceTable } from './table-writer.ts'
import { damagedTables, searchBlocks } from './tables.ts'

/**
 * Replaces each damaged table in the directory. Hard links to the tables keep the original content.
 */
export async function repairTables(directory: string): Promise<void> {
  for await (const { name, table, blocks = searchBlocks(table) } of damagedTables(directory)) {
    const pairs = blocks.flatMap((block) => pairsOf(table, block)).filter(isWhole)
    // LevelDB aborts the process if a table's keys are out of order, and a damaged key can break
    // the order.
    pairs.sort(inTableOrder)
    await replaceTable(join(directory, name), pairs, table.length)
  }
}

/**
 * Whether to keep an entry. A deletion has no checksum to verify, but is kept, because an older
 * value would return without it.
 */
function isWhole([key, value]: StoredPair): boolean {
  const type = key.at(-SUFFIX_BYTES)
  if (type === DELETION) return value.length === 0
  return type === VALUE && recordOf(key.subarray(0, -SUFFIX_BYTES), value) !== undefined
}
