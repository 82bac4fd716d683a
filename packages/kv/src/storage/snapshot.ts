// When LevelDB opens, it deletes its logs, including any parts that it could not read. A snapshot
// keeps the old files until the opened database has been checked. Opening changes no finished file
// in place, so hard links preserve the data and take no space.
import { existsSync } from 'node:fs'
import { link, mkdtemp, readdir, rename, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { isMissing, makeDirectory } from './disk.ts'
import { linkOrCopy, namesIn, removeAll, syncDirectory } from './folders.ts'

const MARK = '.opening-'
/**
 * A complete snapshot has a seal: an empty file whose name ends with the number of the last confirmed
 * batch. A later write changes that number, so an outdated snapshot is never restored.
 */
const SEAL = 'complete-at-'

const isTable = (name: string): boolean => name.endsWith('.ldb')
const holdsData = (name: string): boolean => /^(CURRENT$|MANIFEST-|\d+\.(?!dbtmp))/.test(name)

/** Creates an empty directory beside the database, which `removeSnapshots` removes at the latest. */
export function scratchDirectory(path: string): Promise<string> {
  makeDirectory(dirname(path))
  return mkdtemp(`${path}${MARK}`)
}

/** Preserves the files of a database, and returns the directory that holds them. */
export async function takeSnapshot(path: string, confirmed: number | undefined): Promise<string> {
  const snapshot = await scratchDirectory(path)
  try {
    const names = (await namesIn(path)).filter(holdsData)
    // A file system without hard links may have no room for copies of the tables. Their records are
    // safe anyway, because LevelDB deletes a table only after merging it into other tables.
    await Promise.allSettled(
      names.filter(isTable).map((name) => link(join(path, name), join(snapshot, name))),
    )
    for (const name of names) {
      if (!isTable(name)) await linkOrCopy(join(path, name), join(snapshot, name))
    }
    await writeFile(join(snapshot, `${SEAL}${confirmed}`), '')
  } catch (error) {
    await removeSnapshot(snapshot)
    // If a file has vanished, another process has the database open. Taking the lock reports that.
    if (!isMissing(error)) throw error
  }
  return snapshot
}

/** Returns the snapshot of an opening that was interrupted, if nothing was written since. */
export async function findSnapshot(
  path: string,
  confirmed: number | undefined,
): Promise<string | undefined> {
  return (await snapshotsOf(path)).find((each) => existsSync(join(each, `${SEAL}${confirmed}`)))
}

/**
 * Undoes the opening of a database, which must be closed again, and removes the snapshot. The
 * process may be killed at any point, because replacing `CURRENT` switches all files at once.
 */
export async function restoreSnapshot(path: string, snapshot: string): Promise<void> {
  const saved = await namesIn(snapshot)
  if (saved.includes('CURRENT') && saved.some((name) => name.startsWith(SEAL))) {
    const present = await namesIn(path)
    const deleted = saved.filter((name) => holdsData(name) && !present.includes(name))
    const temporary = join(path, '000000.dbtmp')
    for (const name of [...deleted, 'CURRENT']) {
      await removeAll(temporary)
      await linkOrCopy(join(snapshot, name), temporary)
      await rename(temporary, join(path, name))
    }
    await syncDirectory(path)
    // Every opening adds an empty log and a manifest, which would pile up during retries.
    for (const name of present) {
      if (holdsData(name) && !isTable(name) && !saved.includes(name))
        await removeAll(join(path, name))
    }
  }
  await removeSnapshot(snapshot)
}

export async function removeSnapshot(snapshot: string): Promise<void> {
  // The seal goes first, so that half a snapshot cannot pass for a complete one.
  for (const name of await namesIn(snapshot)) {
    if (name.startsWith(SEAL)) await removeAll(join(snapshot, name))
  }
  await removeAll(snapshot)
}

/**
 * Removes all snapshots and scratch directories of this database, including those of other
 * processes. Call this only after the database was found undamaged.
 */
export async function removeSnapshots(path: string): Promise<void> {
  for (const snapshot of await snapshotsOf(path)) await removeSnapshot(snapshot)
}

export async function snapshotsOf(path: string): Promise<string[]> {
  const directory = dirname(path)
  const names = await readdir(directory).catch((error: unknown) => {
    if (isMissing(error)) return []
    throw error
  })
  return names
    .filter((name) => name.startsWith(`${basename(path)}${MARK}`))
    .map((name) => join(directory, name))
}
