import { rename } from 'node:fs/promises'
import { recordOf, spaces, storedValue } from './checked-record.ts'
import { type Database, loadLevel, openDatabase, type StoredPair, scan } from './database.ts'
import { ledgerKey } from './inspection.ts'
import { encodeLine, Ledger } from './ledger.ts'
import { linkAll, removeAll } from './snapshot.ts'
import { repairTables } from './table-repair.ts'

/**
 * Replaces the database at `path` with a new one, built from the entries that are still readable in
 * the directory `damaged`. That directory is left unchanged.
 *
 * Meta records are not copied, because they list the writes that the replica has received. If such
 * a write were lost, the replica would conclude that its key had been deleted.
 */
export async function rebuild(path: string, damaged: string, sequence: number): Promise<void> {
  const salvaged = `${path}.salvaged`
  const rebuilt = `${path}.rebuilt`
  const discarded = `${path}.discarded`
  for (const leftover of [rebuilt, discarded]) await removeAll(leftover)
  const target = await openDatabase(rebuilt)
  const ledger = new Ledger()
  ledger.skipTo(sequence)
  try {
    for (const attempt of [openAsItIs, repairAndOpen]) {
      await removeAll(salvaged)
      await linkAll(damaged, salvaged)
      await repairTables(salvaged)
      if (await copyReadable(() => attempt(salvaged), target, ledger)) break
    }
  } finally {
    await target.close()
  }
  // The old database is renamed before it is removed, so that killing the process here cannot leave
  // half a database in place.
  await rename(path, discarded)
  await rename(rebuilt, path)
  await removeAll(salvaged)
  await removeAll(discarded)
}

/** Fails if LevelDB's list of its files is missing, instead of creating an empty database. */
function openAsItIs(path: string): Promise<Database> {
  return openDatabase(path, { createIfMissing: false })
}

/**
 * Runs LevelDB's own repair, and then opens the database. The repair recovers the records in the
 * tables and logs, even if the other files are broken.
 */
async function repairAndOpen(path: string): Promise<Database> {
  const Level = await loadLevel()
  await Level.repair(path)
  return openDatabase(path)
}

async function copyReadable(
  openSource: () => Promise<Database>,
  target: Database,
  ledger: Ledger,
): Promise<boolean> {
  let source: Database | undefined
  try {
    source = await openSource()
    for await (const pairs of scan(source)) await copy(pairs, target, ledger)
    return true
  } catch {
    return false
  } finally {
    await source?.close()
  }
}

async function copy(pairs: StoredPair[], target: Database, ledger: Ledger): Promise<void> {
  const batch = pairs
    .filter(([key, value]) => key[0] === spaces.entry && recordOf(key, value) !== undefined)
    .map(([key, value]) => ({ type: 'put' as const, key, value }))
  for (const { key, value } of batch) ledger.set(key, value)
  const line = storedValue(ledgerKey, encodeLine(ledger.advance()))
  await target.batch([...batch, { type: 'put', key: ledgerKey, value: line }], { sync: true })
}
