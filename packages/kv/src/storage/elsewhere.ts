// LevelDB writes files when it opens a database, which fails on a full or read-only disk. The
// functions here give LevelDB a temporary directory on another disk, with links to the real files.
import { mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { CheckedEntries } from './checked-entries.ts'
import { type Database, openDatabase } from './database.ts'
import { diskRefuses, reasonOf } from './disk.ts'
import { namesIn } from './folders.ts'
import { type Inspection, inspect } from './inspection.ts'
import { lastLoggedBatch } from './logs.ts'
import { findSnapshot } from './snapshot.ts'
import { confirmedPath, readConfirmed } from './witness.ts'

/** Directories that may have room when the data directory's disk is full. The first is in memory. */
const places = ['/dev/shm', tmpdir()]

/**
 * Reads and checks a database without needing to write to its disk.
 * @param entries receives the intact entries
 */
export async function readElsewhere(path: string, entries?: CheckedEntries): Promise<Inspection> {
  const names = (await namesIn(path)).filter((name) => name !== 'LOCK')
  const confirmed = await readConfirmed(confirmedPath(path))
  if (confirmed === undefined) throw new Error('the count of its writes is broken')
  const logged = await lastLoggedBatch((await findSnapshot(path, confirmed)) ?? path)
  return withLinks(path, names, (database) =>
    inspect(database, Math.max(confirmed, logged), entries),
  )
}

/**
 * Runs `work` while no other process can open the database. To hold the lock, this opens an empty
 * database that shares the real one's lock file.
 */
export function whileLocked<Result>(path: string, work: () => Promise<Result>): Promise<Result> {
  return withLinks(path, ['LOCK'], work)
}

async function withLinks<Result>(
  path: string,
  names: readonly string[],
  use: (database: Database) => Promise<Result>,
): Promise<Result> {
  let failure: unknown
  for (const place of places) {
    let links: string | undefined
    let database: Database | undefined
    try {
      links = await mkdtemp(join(place, 'hearsay-'))
      for (const name of names) await symlink(resolve(path, name), join(links, name))
      database = await openLinks(links, names)
      return await use(database)
    } catch (error) {
      if (database !== undefined) throw error
      failure = error
    } finally {
      await database?.close()
      if (links !== undefined) await rm(links, { recursive: true, force: true })
    }
  }
  throw failure
}

/**
 * Opens the database in a temporary directory of symbolic links to its real files.
 *
 * A failed compaction leaves tables that the database does not use. LevelDB may give a new table
 * the name of such a leftover, and then writes through its link to the full disk. In that case we
 * remove the link and try again.
 */
async function openLinks(links: string, names: readonly string[]): Promise<Database> {
  try {
    // A new database would reuse the names of the real tables, and write through their links.
    const createIfMissing = !names.some((name) => name.endsWith('.ldb'))
    return await openDatabase(links, { createIfMissing })
  } catch (error) {
    const { text } = reasonOf(error)
    const leftover = names.find((name) => name.endsWith('.ldb') && text.includes(name))
    if (leftover === undefined || !diskRefuses(error)) throw error
    await rm(join(links, leftover), { force: true })
    return openLinks(
      links,
      names.filter((name) => name !== leftover),
    )
  }
}
