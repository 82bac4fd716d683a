import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { type Database, flushLog, tableBytes } from './database.ts'
import { namesIn } from './folders.ts'
import { isNewestLogBlank } from './logs.ts'
import { manifestName } from './manifest.ts'
import { usageOf } from './usage.ts'

/**
 * Notices when files of an open database are deleted or replaced. LevelDB would go on writing to
 * deleted files, which the operating system discards when the process exits.
 */
export class Presence {
  /** Whether a batch was written since the log was last found empty. */
  hasWritten = false
  private readonly database: Database
  /** The manifest at the first check. LevelDB keeps that file open, so no other gets its inode. */
  private manifest: { readonly name: string; readonly inode: number } | undefined
  /** The names at the last complete check. While they stay the same, no table can have gone. */
  private checkedNames = ''

  constructor(database: Database) {
    this.database = database
  }

  /**
   * Whether files seem to be missing or replaced. A disk that fails to answer is no sign of that.
   * No write may be in flight.
   */
  isInDoubt(): Promise<boolean> {
    return this.check().catch(() => false)
  }

  private async check(): Promise<boolean> {
    const { database } = this
    const names = await namesIn(database.location)
    if (!names.includes('CURRENT')) return true
    const name = this.manifest?.name ?? (await manifestName(database.location))
    if (this.manifest !== undefined && !names.includes(name)) return true
    const { ino: inode } = await stat(join(database.location, name))
    this.manifest ??= { name, inode }
    if (inode !== this.manifest.inode) return true
    // LevelDB still has the records of a deleted or emptied log in memory, and can save them in a table.
    if (this.hasWritten && (await isNewestLogBlank(database.location, names))) {
      await flushLog(database)
      this.hasWritten = false
    }

    if (names.join() === this.checkedNames) return false
    const neededBytes = await tableBytes(database)
    const foundBytes = (await usageOf(database.location)).tableBytes
    // The sizes cannot be compared if a compaction has replaced tables in between.
    if (neededBytes !== (await tableBytes(database))) return false
    if (foundBytes === neededBytes) this.checkedNames = names.join()
    if (foundBytes >= neededBytes) return false
    // A compaction may also have replaced tables by others of the same size.
    return names.join() === (await namesIn(database.location)).join()
  }
}
