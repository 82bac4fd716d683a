// Frees the space of dead records, which were overwritten or deleted, on a full disk.
//
// LevelDB cannot do that itself, because it needs some MiB to open a database and more to compact
// it. So we replace each table by a sparse file of the same length that lacks the dead records. A
// table without a current record then takes one or two blocks of the disk.
//
// A read returns only the newest record of a key, and we keep that record and every deletion. The
// database therefore has the same content after each replacement, so the process may be killed at
// any point.
import { open, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { spaces } from './checked-record.ts'
import type { StoredPair } from './database.ts'
import { diskRefuses } from './disk.ts'
import { readElsewhere, whileLocked } from './elsewhere.ts'
import { namesIn } from './folders.ts'
import type { Ledger } from './ledger.ts'
import { removeSnapshots } from './snapshot.ts'
import { pairsOf, SUFFIX_BYTES, VALUE } from './table-entries.ts'
import { replaceTable } from './table-writer.ts'
import { hasFooter, intactBlocks } from './tables.ts'

/**
 * Removes the overwritten and deleted records of a closed database, and returns whether any could
 * be removed. A damaged database is left unchanged.
 */
export function reclaim(path: string): Promise<boolean> {
  return whileLocked(path, async () => {
    const { ledger, fault } = await readElsewhere(path)
    if (fault !== undefined) return false
    // Remove any hard links to the tables that were left over from opening the database. They would
    // keep the replaced tables on the disk, so that no space would be freed.
    await removeSnapshots(path)
    const names = (await namesIn(path)).sort()
    for (const name of names) {
      // These files are only LevelDB's debug output. Deleting them may free the only disk blocks
      // that we can get.
      if (name === 'LOG' || name === 'LOG.old') await rm(join(path, name))
      // Sync the log first. We may remove an older record because a record in the log replaces it,
      // so the newer record must be durable.
      if (name.endsWith('.log')) await sync(join(path, name))
    }
    const tables = names.filter((name) => name.endsWith('.ldb')).map((name) => join(path, name))
    return shrinkAll(tables, ledger)
  })
}

/** A table whose replacement does not fit is tried again after other tables have made room. */
async function shrinkAll(tables: readonly string[], ledger: Ledger): Promise<boolean> {
  const postponed: string[] = []
  let hasShrunk = false
  for (const file of tables) {
    try {
      if (await shrink(file, ledger)) hasShrunk = true
    } catch (error) {
      if (!diskRefuses(error)) throw error
      postponed.push(file)
    }
  }
  if (hasShrunk) await shrinkAll(postponed, ledger)
  return hasShrunk
}

async function shrink(file: string, ledger: Ledger): Promise<boolean> {
  const table = await readFile(file)
  // A table without a footer was left by a compaction that ran out of room. The database cannot be
  // using it, since all records were just read without an error.
  if (!hasFooter(table)) return rm(file).then(() => true)
  const pairs = intactBlocks(table)?.flatMap((block) => pairsOf(table, block)) ?? []
  const kept = pairs.filter((pair) => !isDead(pair, ledger))
  if (kept.length === pairs.length) return false
  await replaceTable(file, kept, table.length)
  return true
}

function isDead([keyWithSuffix, value]: StoredPair, ledger: Ledger): boolean {
  const key = keyWithSuffix.subarray(0, -SUFFIX_BYTES)
  const isRecord = keyWithSuffix.at(-SUFFIX_BYTES) === VALUE && key[0] !== spaces.ledger
  return isRecord && !ledger.has(key, value)
}

async function sync(file: string): Promise<void> {
  const handle = await open(file, 'r+')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}
