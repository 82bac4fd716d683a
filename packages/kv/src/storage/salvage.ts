import { KvError } from '../errors.ts'
import { CheckedEntries } from './checked-entries.ts'
import { openDatabase } from './database.ts'
import { diskRefuses } from './disk.ts'
import { linkAll, removeAll } from './folders.ts'
import { type Inspection, inspect } from './inspection.ts'
import { encodeLine } from './ledger.ts'
import { replaceManifest } from './manifest.ts'
import { repairTables } from './table-repair.ts'

/** Enough readings for two in a row to agree, although any one of them meets a failing disk. */
const MAX_READINGS = 4

/**
 * Reads all intact entries of a damaged database into memory, and leaves its files unchanged.
 *
 * LevelDB silently skips a file that it fails to read, and the ledger of a damaged database cannot
 * say what to expect. So a result counts only when the next reading finds the same records.
 */
export async function salvage(
  path: string,
): Promise<{ entries: CheckedEntries; sequence: number }> {
  const links = `${path}.salvaged`
  const entries = new CheckedEntries()
  let before: Uint8Array | undefined
  try {
    for (let reading = 0; reading < MAX_READINGS; reading++) {
      const { ledger } =
        (await readAsItIs(path, links, entries)) ?? (await readRepaired(path, links, entries))
      const totals = encodeLine(ledger.line)
      if (before !== undefined && totals.equals(before)) {
        return { entries, sequence: ledger.line.sequence }
      }
      before = totals
    }
  } finally {
    await removeAll(links)
  }
  throw new Error('it is damaged, and the disk returns other records at each reading')
}

/** Returns undefined if LevelDB cannot open the database, or cannot read it to the end. */
async function readAsItIs(
  path: string,
  links: string,
  entries: CheckedEntries,
): Promise<Inspection | undefined> {
  await linkReadable(path, links)
  try {
    const found = await read(links, entries)
    return found.isReadToEnd ? found : undefined
  } catch (error) {
    if (error instanceof KvError || diskRefuses(error)) throw error
    return undefined
  }
}

async function readRepaired(
  path: string,
  links: string,
  entries: CheckedEntries,
): Promise<Inspection> {
  await linkReadable(path, links)
  await replaceManifest(links)
  return read(links, entries)
}

async function linkReadable(path: string, links: string): Promise<void> {
  await removeAll(links)
  await linkAll(path, links)
  await repairTables(links)
}

async function read(links: string, entries: CheckedEntries): Promise<Inspection> {
  const database = await openDatabase(links)
  return inspect(database, 0, entries).finally(() => database.close())
}
