import { existsSync } from 'node:fs'
import { copyFile, link, open, readdir, rm, stat } from 'node:fs/promises'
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
 * A link counts as its target. Windows also lists every file that OneDrive has synced as a link.
 */
export async function namesIn(path: string): Promise<string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch((error: unknown) => {
    if (isMissing(error)) return []
    throw error
  })
  const names: string[] = []
  for (const entry of entries) {
    const isFile = entry.isSymbolicLink() ? await mayBeFile(join(path, entry.name)) : entry.isFile()
    if (isFile) names.push(entry.name)
  }
  return names
}

/** A file that cannot be examined still counts, or a failing disk would look like an empty store. */
function mayBeFile(path: string): Promise<boolean> {
  return stat(path).then(
    (target) => target.isFile(),
    (error: unknown) => !isMissing(error),
  )
}

export async function linkOrCopy(from: string, to: string): Promise<void> {
  await link(from, to).catch(() => copyFile(from, to))
  if (existsSync(to)) return
  // Linux has linked a relative symbolic link, which leads nowhere from its new directory.
  await rm(to)
  await copyFile(from, to)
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
