import { copyFile, link, readdir, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { makeDirectory } from './disk.ts'

const MARK = '.opening-'

/**
 * Preserves the files of a database before it is opened, and returns the directory that holds them.
 * When LevelDB opens, it deletes the log that it has read, including any parts that it could not
 * read. Opening changes no finished file in place, so hard links preserve the data and take no
 * space.
 */
export async function takeSnapshot(original: string): Promise<string> {
  const path = snapshotPath(original)
  await removeAll(path)
  await linkAll(original, path)
  return path
}

export function snapshotPath(original: string): string {
  return `${original}${MARK}${process.pid}`
}

/**
 * Removes all directories that `takeSnapshot` has created for this database, including those of
 * other processes. Call this only after the database was found undamaged.
 */
export async function removeSnapshots(original: string): Promise<void> {
  const directory = dirname(original)
  for (const name of await readdir(directory)) {
    if (name.startsWith(`${basename(original)}${MARK}`)) await removeAll(join(directory, name))
  }
}

export async function removeAll(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true })
}

/**
 * Creates the directory `to`, with a hard link to every file in `from` except `LOCK`. A file that
 * cannot be linked is copied. The directory stays empty if `from` does not exist.
 */
export async function linkAll(from: string, to: string): Promise<void> {
  makeDirectory(to)
  for (const name of await namesIn(from)) {
    // Skip the lock file, which is empty. Copying it would open and close it, and closing any
    // descriptor of a file releases the process's POSIX lock on that file.
    if (name !== 'LOCK') await linkOrCopy(join(from, name), join(to, name))
  }
}

/**
 * Returns the names of the files in a directory, or an empty list if the directory does not exist.
 */
export async function namesIn(path: string): Promise<string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  })
  return entries.filter((entry) => entry.isFile()).map(({ name }) => name)
}

async function linkOrCopy(from: string, to: string): Promise<void> {
  try {
    await link(from, to)
  } catch (error) {
    // Another process has the database open, and has deleted the file. Taking the lock will fail
    // later and report that.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
    await copyFile(from, to)
  }
}
