// Migrates a directory of format 1 or 2, whose folder `entries` is a LevelDB:
//
//     1. The records are copied to a SQLite database in that same folder, and read back.
//     2. The file `format` changes to 3.
//     3. LevelDB's files are deleted.
//
// Until step 2, earlier releases can still use the directory, so a copy that is found then counts for
// nothing. The folder is never renamed, because it may be a link to another disk, or a mount point.
import { existsSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { diskIsFull, exists, makeDirectory, removeAll, sizeOf, syncDirectory } from '../disk.ts'
import { checkFormat, markFormat, writeFormat } from '../format.ts'
import type { FileLock } from '../lock.ts'
import {
  type Contents,
  checkSequence,
  Damage,
  type OnShare,
  type Salvaged,
} from '../thread/contents.ts'
import type { Log } from '../thread/log.ts'
import { namesIn, OLD_FILE, OLD_FOLDER } from '../thread/old-files.ts'
import {
  checkRoom,
  lackOfRoom,
  rebuiltPath,
  unreportedPath,
  writeCopy,
} from '../thread/replacement.ts'
import { databaseIn } from '../thread/rows.ts'
import { readConfirmed } from '../thread/witness.ts'
import { dataFiles, filesIn, lacksTable } from './files.ts'
import { OldContents } from './old-contents.ts'

const LAST_OLD_FORMAT = 2
const MIGRATION = 'the migration to a new format'
const SNAPSHOT = 'entries.opening-'
/**
 * These stay until the store closes. An earlier release that read `format` just before step 2 then
 * fails on the lock. Without them, it would take the folder for a damaged one, and move it aside.
 */
const GUARDS = ['CURRENT', 'LOCK']

export class OldStore {
  private readonly directory: string
  private readonly path: string
  /** The lock that LevelDB takes. */
  private lock: FileLock | undefined
  private wasReadUnderLock = false
  private isCleared = false

  constructor(directory: string) {
    this.directory = directory
    this.path = join(directory, 'entries')
  }

  /** Whether the store's records are in LevelDB's files. */
  get isCurrent(): boolean {
    const isReplaced = checkFormat(this.directory) && sizeOf(databaseIn(this.path)) > 0
    return !isReplaced && dataFiles(this.folder).length > 0
  }

  /** An earlier release may have been killed before it moved its repaired copy into place. */
  private get folder(): string {
    const { path } = this
    const isEmpty = dataFiles(path).length === 0 && !exists(databaseIn(path))
    return isEmpty && dataFiles(rebuiltPath(path)).length > 0 ? rebuiltPath(path) : path
  }

  keepOut(lockOf: (file: string) => FileLock): void {
    const file = join(this.path, 'LOCK')
    if (exists(file) || dataFiles(this.path).length > 0) this.lock ??= lockOf(file)
  }

  finishRepair(lockOf: (file: string) => FileLock): void {
    const { path, folder } = this
    if (folder === path) return
    // If the damaged files were all gone, an empty folder still makes the start report the loss.
    makeDirectory(unreportedPath(path))
    this.close()
    removeAll(path)
    renameSync(folder, path)
    syncDirectory(this.directory)
    this.keepOut(lockOf)
  }

  /** @throws Damage */
  read(minSequence: number, onShare?: OnShare): Contents {
    this.wasReadUnderLock = this.lock !== undefined
    return this.readWhole(minSequence, onShare)
  }

  private readWhole(minSequence: number, onShare?: OnShare): Contents {
    const { listed, lastSequence } = filesIn(this.folder)
    let contents = this.readAll(onShare)
    const newest = Math.max(minSequence, contents.sequence)
    // A file that the manifest does not list may also be a forgotten one, with outdated records.
    if (!contents.matchesLedger) contents = new OldContents(listed, lastSequence)
    if (!contents.matchesLedger) throw new Damage('records are missing from it')
    checkSequence(contents.sequence, newest)
    // Without the newest table, the rest matches an older ledger, and the witness may be behind too.
    // The manifest's number alone proves no loss, because a failed write also raises it.
    if (contents.highestSequence < lastSequence && lacksTable(this.folder)) {
      throw new Damage('one of its tables is lost')
    }
    return contents
  }

  salvage(): Salvaged {
    // The repair marks the format before it moves this folder aside. A copy must not count then.
    for (const name of this.copies()) {
      renameSync(join(this.path, name), join(this.path, `abandoned-${name}`))
    }
    const contents = this.readAll()
    contents.dropMeta()
    return { parts: contents.parts(), bytes: contents.liveBytes }
  }

  /**
   * LevelDB deletes its logs when it opens, also if it could not read them. So earlier releases kept
   * a snapshot during a start. Its seal shows that it is complete, and that no write came after it.
   */
  private readAll(onShare?: OnShare): OldContents {
    const seal = `complete-at-${readConfirmed(this.directory)}`
    const snapshots = namesIn(this.directory)
      .filter((name) => name.startsWith(SNAPSHOT) && existsSync(join(this.directory, name, seal)))
      .map((name) => filesIn(join(this.directory, name)))
    const own = filesIn(this.folder)
    const paths = [own, ...snapshots].flatMap(({ possible }) => possible)
    return new OldContents(paths, own.lastSequence, onShare)
  }

  /** Takes steps 1 and 2. If it fails, earlier releases find the directory as they left it. */
  migrate(contents: Contents): Log {
    const { sequence, count, liveBytes: bytes } = contents
    // On a disk that refused the locks, another process may have written since the reading.
    if (!this.isCurrent) throw new Damage('its content has changed')
    this.removeCopy()
    checkRoom(this.path, bytes, MIGRATION)
    if (!this.wasReadUnderLock) contents = this.readWhole(sequence)
    if (contents.sequence !== sequence) throw new Damage('its content has changed')
    let log: Log | undefined
    try {
      log = writeCopy(this.path, { parts: contents.parts(), bytes, sequence })
      if (log.count !== count) throw new Error('its new copy lacks records')
      markFormat(this.directory)
      return log
    } catch (error) {
      log?.close()
      this.removeCopy()
      throw diskIsFull(error) ? lackOfRoom(this.path, bytes, MIGRATION) : error
    }
  }

  private removeCopy(): void {
    // Under the current format, half a copy would pass for the store after a crash.
    if (checkFormat(this.directory)) writeFormat(this.directory, LAST_OLD_FORMAT)
    for (const name of this.copies()) removeAll(join(this.path, name))
  }

  private copies(): string[] {
    return namesIn(this.path).filter((name) =>
      join(this.path, name).startsWith(databaseIn(this.path)),
    )
  }

  /** Takes step 3. Call this once the new database has been read, and is open for writing. */
  clear(): void {
    // A process that was killed in step 2 may have written the number without syncing it.
    if (dataFiles(this.path).length > 0) writeFormat(this.directory)
    this.isCleared = true
    const damaged = unreportedPath(this.path)
    bestEffort(() => {
      for (const name of namesIn(this.directory).filter((each) => OLD_FOLDER.test(each))) {
        const folder = join(this.directory, name)
        // A snapshot may have records that the damaged files have lost.
        if (name.startsWith(SNAPSHOT) && exists(damaged)) renameSync(folder, join(damaged, name))
        else removeAll(folder)
      }
    })
    this.removeOldFiles(GUARDS)
  }

  close(): void {
    this.lock?.close()
    this.lock = undefined
    if (this.isCleared) this.removeOldFiles([])
  }

  private removeOldFiles(except: readonly string[]): void {
    bestEffort(() => {
      if (this.isCurrent) return
      for (const name of namesIn(this.path)) {
        if (OLD_FILE.test(name) && !except.includes(name)) removeAll(join(this.path, name))
      }
    })
  }
}

function bestEffort(clear: () => void): void {
  try {
    clear()
  } catch {
    // The old files only take room, and the next start tries again.
  }
}
