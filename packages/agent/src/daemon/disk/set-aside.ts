import {
  closeSync,
  constants,
  fsyncSync,
  ftruncateSync,
  mkdtempSync,
  openSync,
  writeSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Entry, KvEventMap } from '@hearsay/kv'
import { entryLine, headerLine, lastLine } from '../../contract/export-format.ts'
import { reasonOf } from '../../failure.ts'
import type { Log } from '../logging/log.ts'

/** The lines of a part are one string, and each part costs a sync. */
const PART_BYTES = 4 * 2 ** 20

interface ExportFile {
  readonly path: string
  /** Where the last line begins, which further keys overwrite. */
  readonly end: number
  readonly keys: number
}

/**
 * Keeps the keys that the store drops on another member's word, in a file that `hearsay kv import`
 * restores. It writes synchronously, so that the copy is on disk before the drop is.
 */
export class SetAside {
  private readonly folder: string | undefined
  private readonly log: Pick<Log, 'warn' | 'error'>
  private file: ExportFile | undefined

  /** @param folder the data directory; without one, the file goes to the temporary folder */
  constructor(folder: string | undefined, log: Pick<Log, 'warn' | 'error'>) {
    this.folder = folder
    this.log = log
  }

  readonly save = ({ entries, member }: KvEventMap['dropped']): void => {
    let part: Entry[] = []
    let bytes = 0
    for (const entry of entries) {
      part.push(entry)
      bytes += entry.value.length
      if (bytes < PART_BYTES && entry !== entries.at(-1)) continue
      this.savePart(part, member)
      part = []
      bytes = 0
    }
  }

  private savePart(entries: readonly Entry[], member: string): void {
    const dropped = `Keys were dropped because ${member} says that they were deleted long ago`
    try {
      if (this.file !== undefined && this.tryToExtend(this.file, entries)) return
      const folder = mkdtempSync(join(this.folder ?? tmpdir(), 'kv-dropped-'))
      const path = join(folder, 'keys.ndjson')
      this.file = append({ path, end: 0, keys: 0 }, entries)
      this.log.warn(`${dropped}. If that is wrong, restore them: hearsay kv import ${path}`)
    } catch (error) {
      this.log.error(`${dropped}, and ${entries.length} could not be saved: ${reasonOf(error)}.`)
    }
  }

  /** The operator may have removed the file meanwhile. */
  private tryToExtend(file: ExportFile, entries: readonly Entry[]): boolean {
    try {
      this.file = append(file, entries)
      return true
    } catch {
      return false
    }
  }
}

function append({ path, end, keys }: ExportFile, entries: readonly Entry[]): ExportFile {
  let lines = end === 0 ? headerLine() : ''
  for (const { key, value, expiresAt } of entries) {
    const expiry = expiresAt === undefined ? undefined : new Date(expiresAt).toISOString()
    lines += entryLine({ key, value: Buffer.from(value), expiresAt: expiry })
  }
  // The lines are ASCII.
  const file = { path, end: end + lines.length, keys: keys + entries.length }
  const text = lines + lastLine(file.keys)
  const descriptor = openSync(path, end === 0 ? 'wx' : constants.O_WRONLY, 0o600)
  try {
    // An import refuses a file without its last line, so one call replaces that line.
    if (writeSync(descriptor, text, end) < text.length) throw new Error('the disk is full')
    fsyncSync(descriptor)
    return file
  } catch (error) {
    // The keys that were saved before must stay importable.
    if (end > 0) ftruncateSync(descriptor, end + writeSync(descriptor, lastLine(keys), end))
    throw error
  } finally {
    closeSync(descriptor)
  }
}
