import { copyFile, link, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isMissing, makeDirectory } from './disk.ts'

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
    if (isMissing(error)) return []
    throw error
  })
  return entries.filter((entry) => entry.isFile()).map(({ name }) => name)
}

export function linkOrCopy(from: string, to: string): Promise<void> {
  return link(from, to).catch(() => copyFile(from, to))
}

/** Makes the names in a directory survive a power failure, where the system can do that. */
export async function syncDirectory(path: string): Promise<void> {
  try {
    const handle = await open(path, 'r')
    await handle.sync().finally(() => handle.close())
  } catch {
    // Windows and some network file systems cannot sync a directory.
  }
}
