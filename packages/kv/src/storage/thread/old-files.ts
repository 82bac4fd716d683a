import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { isMissing } from '../disk.ts'

/** The names of LevelDB's files in `entries`, and of the scratch folders that it needed beside it. */
export const OLD_FILE = /^(CURRENT|LOCK|LOG|LOG\.old|MANIFEST-\d+|\d+\.(ldb|log|dbtmp))$/
export const OLD_FOLDER = /^entries\.(opening-|(rebuilt|salvaged)$)/

/** Whether a release that wrote format 1 or 2 may have left files in the directory. */
export function mayHaveOldFiles(directory: string): boolean {
  try {
    const has = (folder: string, old: RegExp): boolean =>
      namesIn(folder).some((name) => old.test(name))
    return has(join(directory, 'entries'), OLD_FILE) || has(directory, OLD_FOLDER)
  } catch {
    return true
  }
}

export function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder)
  } catch (error) {
    if (isMissing(error)) return []
    throw error
  }
}
