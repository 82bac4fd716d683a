import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { newerVersion } from './inspection.ts'

/**
 * The newest format that this version reads and writes. A version that changes the format must
 * raise the number on disk before it changes anything else.
 */
const FORMAT = 2

/**
 * Returns whether the directory is marked with the current format. The first two releases wrote no
 * mark. It is a file of its own because merely opening a LevelDB rewrites its files.
 * @throws KvError ERR_KV_STORAGE if the format is a newer one
 */
export async function checkFormat(directory: string): Promise<boolean> {
  const text = await readFile(join(directory, 'format'), 'latin1').catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    return ''
  })
  const format = Number.parseInt(text, 10)
  if (format > FORMAT) throw newerVersion(directory)
  return format === FORMAT
}

export async function markFormat(directory: string): Promise<void> {
  try {
    await writeFile(join(directory, 'format'), `${FORMAT}\n`, { mode: 0o600 })
  } catch {
    // A directory without the mark still opens, so the next start can write it.
  }
}
