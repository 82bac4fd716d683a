import { existsSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { newerVersion } from './inspection.ts'

/**
 * The newest format that this version reads and writes. A version that changes the format must
 * raise the number on disk before it changes anything else.
 */
const FORMAT = 2

/**
 * Returns whether the directory's file `format` names the current format. The first two releases
 * did not write that file. The number is kept outside LevelDB, because merely opening a LevelDB
 * rewrites its files.
 * @throws KvError ERR_KV_STORAGE if the directory has a newer format
 */
export function checkFormat(directory: string): boolean {
  const path = join(directory, 'format')
  const format = existsSync(path) ? Number.parseInt(readFileSync(path, 'latin1'), 10) : 0
  if (format > FORMAT) throw newerVersion(directory)
  return format === FORMAT
}

export async function markFormat(directory: string): Promise<void> {
  try {
    await writeFile(join(directory, 'format'), `${FORMAT}\n`, { mode: 0o600 })
  } catch {
    // Ignore the error. The directory also opens without this file, and the next start tries again.
  }
}
