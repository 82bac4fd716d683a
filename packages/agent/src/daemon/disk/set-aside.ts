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

/**
 * The approximate size of the values in one write. A write must not be huge, because it is built as
 * a single string. It should not be small either, because each write costs an fsync.
 */
const PART_BYTES = 4 * 2 ** 20

interface ExportFile {
  readonly path: string
  /** The offset of the file's closing line. The next entries are written from this offset. */
  readonly end: number
  readonly keys: number
}

/**
 * Backs up the keys that the store drops because another member reports them as deleted long ago.
 * If that report was wrong, `hearsay kv import` can restore them from the file. Writes are
 * synchronous, so that the backup is complete before the store's own files lose the keys.
 */
export class SetAside {
  private readonly folder: string | undefined
  private readonly log: Pick<Log, 'warn' | 'error'>
  private file: ExportFile | undefined

  /**
   * @param folder the data directory. If it is undefined, the backup goes to the system's temporary
   * folder.
   */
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

  /**
   * Appends to the existing backup file. Returns false if that fails, for example because the
   * operator has removed the file.
   */
  private tryToExtend(file: ExportFile, entries: readonly Entry[]): boolean {
    try {
      this.file = append(file, entries)
      return true
    } catch {
      return false
    }
  }
}

/** The file has only the dropped keys, so an import must not prune by it. */
const someKeys = { prefix: '', complete: false }

function append({ path, end, keys }: ExportFile, entries: readonly Entry[]): ExportFile {
  let lines = end === 0 ? headerLine() : ''
  for (const { key, value, expiresAt } of entries) {
    const expiry = expiresAt === undefined ? undefined : new Date(expiresAt).toISOString()
    lines += entryLine({ key, value: Buffer.from(value), expiresAt: expiry })
  }
  // The lines are ASCII, so their length equals their size in bytes.
  const file = { path, end: end + lines.length, keys: keys + entries.length }
  const text = lines + lastLine(file.keys, someKeys)
  const descriptor = openSync(path, end === 0 ? 'wx' : constants.O_WRONLY, 0o600)
  try {
    // An import rejects a file without its closing line, so a single write replaces the old closing
    // line with the new entries and a new closing line.
    if (writeSync(descriptor, text, end) < text.length) throw new Error('the disk is full')
    fsyncSync(descriptor)
    return file
  } catch (error) {
    // Restore the old closing line, so that the keys that were saved earlier can still be imported.
    if (end > 0)
      ftruncateSync(descriptor, end + writeSync(descriptor, lastLine(keys, someKeys), end))
    throw error
  } finally {
    closeSync(descriptor)
  }
}
