import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { CheckedEntries } from './checked-entries.ts'
import { ledgerKey, spaces, storedKey, storedValue } from './checked-record.ts'
import { hasDatabase, openDatabase, writeDurably } from './database.ts'
import { makeDirectory } from './disk.ts'
import { removeAll, syncDirectory } from './folders.ts'
import { inspect } from './inspection.ts'
import { encodeLine, Ledger } from './ledger.ts'
import { salvage } from './salvage.ts'
import { snapshotsOf } from './snapshot.ts'
import { confirmedPath, readConfirmed } from './witness.ts'

const rebuiltPath = (path: string): string => `${path}.rebuilt`
/** Damaged files keep this name until a start reports them, so a crash cannot hide a repair. */
const unreportedPath = (path: string): string => `${path}.damaged-unreported`

/**
 * Builds a new database from the entries that are still readable in a damaged one. Only when the new
 * database has been read back are the damaged files moved aside.
 *
 * Meta records are not copied, because they list the writes that the replica has received. If such
 * a write were lost, the replica would conclude that its key had been deleted.
 */
export async function rebuild(path: string): Promise<void> {
  const rebuilt = rebuiltPath(path)
  await removeAll(rebuilt)
  const confirmed = await readConfirmed(confirmedPath(path))
  const { entries, sequence } = await salvage(path)
  try {
    await build(rebuilt, entries, Math.max(sequence, confirmed ?? 0))
  } catch (error) {
    await removeAll(rebuilt)
    throw error
  }
  makeDirectory(path)
  // The snapshots of earlier starts may hold records that the damaged database has lost since.
  for (const each of await snapshotsOf(path)) await rename(each, join(path, basename(each)))
  await takeDamagedFiles(path)
  await rename(path, unreportedPath(path))
  if (confirmed === undefined) await removeAll(confirmedPath(path))
  await finishRebuild(path)
}

async function build(path: string, entries: CheckedEntries, afterSequence: number): Promise<void> {
  const ledger = new Ledger()
  ledger.skipTo(afterSequence)
  const target = await openDatabase(path, { createIfMissing: true })
  try {
    for (const part of entries.take()) {
      const batch = part.map((entry) => {
        const key = storedKey(spaces.entry, entry.key)
        return { type: 'put' as const, key, value: storedValue(key, entry.record) }
      })
      for (const { key, value } of batch) ledger.setNew(key, value)
      await target.batch(batch, { sync: true })
    }
    // The ledger comes last, so that a partial copy cannot pass for an intact database.
    const value = storedValue(ledgerKey, encodeLine(ledger.advance()))
    await writeDurably(target, [{ type: 'put', key: ledgerKey, value }])
  } finally {
    await target.close()
  }
  const copy = await openDatabase(path)
  const { fault } = await inspect(copy, ledger.line.sequence).finally(() => copy.close())
  if (fault !== undefined) throw new Error(`its repaired copy cannot be read back (${fault})`)
}

/** Returns the database's directory, which is not `path` if a rebuild lacks only its last step. */
export async function locate(path: string): Promise<string> {
  const rebuilt = rebuiltPath(path)
  return !(await hasDatabase(path)) && (await hasDatabase(rebuilt)) ? rebuilt : path
}

/** Moves a rebuilt database into place, if the damaged one has been moved aside. */
export async function finishRebuild(path: string): Promise<void> {
  const location = await locate(path)
  if (location === path) return
  // If the old files were all gone, an empty directory still makes the start report the loss.
  makeDirectory(unreportedPath(path))
  await removeAll(path)
  await rename(location, path)
  await syncDirectory(dirname(path))
}

/** Returns the directory with the files that a rebuild has replaced, unless it was returned before. */
export async function takeDamagedFiles(path: string): Promise<string | undefined> {
  const unreported = unreportedPath(path)
  const movedTo = `${path}.damaged-${new Date().toISOString().replaceAll(':', '-')}`
  try {
    await rename(unreported, movedTo)
    return movedTo
  } catch {
    return existsSync(unreported) ? unreported : undefined
  }
}
