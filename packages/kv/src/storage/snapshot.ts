import { copyFile, link, readdir, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { makeDirectory } from './disk.ts'

const MARK = '.opening-'

/**
 * Keeps the files of a database as they are before it is opened, and returns where. Opening a
 * LevelDB removes the log that it has read, including parts that it could not read. LevelDB never
 * changes an existing file, so hard links keep everything and take no space.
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

/** Also removes those of other processes, so the database must have been found undamaged. */
export async function removeSnapshots(original: string): Promise<void> {
  const directory = dirname(original)
  for (const name of await readdir(directory)) {
    if (name.startsWith(`${basename(original)}${MARK}`)) await removeAll(join(directory, name))
  }
}

export async function removeAll(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true })
}

/** Creates `to`, with a link to every file of `from`, if that exists. */
export async function linkAll(from: string, to: string): Promise<void> {
  makeDirectory(to)
  for (const name of await namesIn(from)) {
    // The file is empty, and closing a copy of it would release the kernel's lock.
    if (name !== 'LOCK') await linkOrCopy(join(from, name), join(to, name))
  }
}

/** The files in a directory. None if it does not exist. */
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
    // The file is gone because another process has the database open. The lock will tell.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
    await copyFile(from, to)
  }
}
