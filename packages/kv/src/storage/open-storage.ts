import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { calls } from '../calls.generated.ts'
import { KvError } from '../errors.ts'
import { CheckedEntries, type OnProgress } from './checked-entries.ts'
import { unusable } from './database.ts'
import { diskRefuses, makeDirectory, reasonOf } from './disk.ts'
import { DiskStorage, type InitialState } from './disk-storage.ts'
import { readElsewhere } from './elsewhere.ts'
import { confirmedPath, Files } from './files.ts'
import { checkFormat, markFormat } from './format.ts'
import { rebuild } from './rebuild.ts'
import { removeAll, removeSnapshots, takeSnapshot } from './snapshot.ts'
import type { Storage } from './storage.ts'
import { readConfirmed } from './witness.ts'

/**
 * Opens the storage in a directory of its own, and creates it if necessary:
 *
 *     format                       the version of the format
 *     entries/                     a LevelDB. Its LOCK keeps a second process out
 *     confirmed                    how many batches were confirmed
 *     entries.damaged-<time>/      damaged files, as they were found. We never delete them
 *
 * Reads and checks all records before it resolves. Damaged files do not make it fail: see
 * `Storage.damage`. Neither does a full or read-only disk: you can then read all records, and writes
 * are refused until the disk works again. But it fails if the files on such a disk are damaged,
 * because it cannot rebuild them there.
 *
 * Pass the storage to `openNativeStore` or `openGoExampleStore`. Closing the store closes it too.
 *
 * @throws KvError ERR_KV_STORAGE with `data.reason`: `in-use` by another process, `unusable` (no
 * permission, not a directory), `version` (a later hearsay wrote it), or `package` (classic-level is
 * not installed). Then the stored data has not changed.
 */
export function openStorage(
  directory: string,
): Promise<Storage & { readonly pending: NonNullable<Storage['pending']> }> {
  calls.check('openStorage', arguments)
  return openStorageWithProgress(directory)
}

/**
 * `openStorage` with the extra parameters that the agent needs. The return type avoids
 * `DiskStorage`, whose declaration needs the optional package classic-level.
 * @param onProgress receives the progress of opening, and then of the first `load`
 * @param maxBytes the size limit of the store. Near that limit, the files are compacted earlier
 */
export async function openStorageWithProgress(
  directory: string,
  onProgress?: OnProgress,
  maxBytes = Number.POSITIVE_INFINITY,
): ReturnType<typeof openStorage> {
  const path = join(directory, 'entries')
  try {
    makeDirectory(directory)
    const isMarked = checkFormat(directory)
    const snapshot = await takeSnapshot(path)
    try {
      const found = await openOrRebuild(path, snapshot, onProgress)
      if (!isMarked) await markFormat(directory)
      return new DiskStorage(path, found, maxBytes)
    } finally {
      // The snapshot consists of hard links to the database's files. Windows refuses to remove them
      // if another process has the database open. The next start then removes them.
      await removeAll(snapshot).catch(() => undefined)
    }
  } catch (error) {
    if (diskRefuses(error)) return new DiskStorage(path, await readOnly(path, error), maxBytes)
    if (error instanceof KvError) throw error
    throw unusable(directory, reasonOf(error).text, error)
  }
}

async function openOrRebuild(
  path: string,
  snapshot: string,
  onProgress: OnProgress | undefined,
): Promise<InitialState> {
  const { files, entries, fault, sequence = 0 } = await openOrFault(path, onProgress)
  if (files !== undefined) {
    try {
      await removeSnapshots(path)
      return { files, entries, meta: files.meta }
    } catch {
      // The snapshots are hard links to the database's files, and Windows may refuse to delete a
      // link to a file that LevelDB has open. So close the database, remove them, and open it
      // again.
      await files[Symbol.asyncDispose]()
      entries.discard()
      await removeSnapshots(path)
      return reopened(path, onProgress)
    }
  }
  const confirmed = await readConfirmed(confirmedPath(path))
  return rebuilt(path, snapshot, Math.max(sequence, confirmed ?? 0), fault, onProgress)
}

/**
 * Opens and checks the database a second time, since another process may have written to it while
 * we did not hold the lock.
 */
async function reopened(path: string, onProgress: OnProgress | undefined): Promise<InitialState> {
  const { files, entries, fault } = await openOrFault(path, onProgress)
  if (files !== undefined) return { files, entries, meta: files.meta }
  throw new Error(`it is damaged (${fault}); restart the process to rebuild it`)
}

function closeAndThrow(files: Files): (error: unknown) => Promise<never> {
  return async (error) => {
    await files[Symbol.asyncDispose]()
    throw error
  }
}

type Opened =
  | {
      readonly files: Files
      readonly entries: CheckedEntries
      readonly fault?: undefined
      readonly sequence?: undefined
    }
  | {
      readonly files?: undefined
      readonly entries?: undefined
      readonly fault: string
      readonly sequence?: number
    }

async function openOrFault(path: string, onProgress: OnProgress | undefined): Promise<Opened> {
  try {
    const entries = new CheckedEntries(onProgress)
    const files = await Files.open(path, entries)
    const { fault, sequence } = files
    if (fault === undefined) return { files, entries }
    await files[Symbol.asyncDispose]()
    return { fault, sequence }
  } catch (error) {
    if (error instanceof KvError || diskRefuses(error)) throw error
    return { fault: reasonOf(error).text }
  }
}

/**
 * Moves the damaged files aside, and opens a new database with all entries that can still be read
 * from them.
 */
async function rebuilt(
  path: string,
  snapshot: string,
  sequence: number,
  fault: string,
  onProgress: OnProgress | undefined,
): Promise<InitialState> {
  const movedTo = `${path}.damaged-${new Date().toISOString().replaceAll(':', '-')}`
  await rename(snapshot, movedTo)
  await rebuild(path, movedTo, sequence)
  await rm(confirmedPath(path), { force: true })
  const entries = new CheckedEntries(onProgress)
  const files = await Files.open(path, entries)
  await files.confirm().catch(closeAndThrow(files))
  const { entryCount: kept, meta } = files
  const text = `${path} is damaged (${fault}). It was moved to ${movedTo}; ${kept} of its entries could be read and are kept, the rest comes from the other members.`
  return { files, entries, meta, damage: { text, movedTo, kept } }
}

/**
 * Reads the store from a disk that refuses writes.
 * @param why the error with which opening the database for writing failed
 */
async function readOnly(path: string, why: unknown): Promise<InitialState> {
  const { text } = reasonOf(why)
  const entries = new CheckedEntries()
  const { fault, meta, ledger } = await readElsewhere(path, entries).catch((error: unknown) => {
    throw unusable(path, `${text}; and reading it failed: ${reasonOf(error).text}`, why)
  })
  if (fault === undefined) return { meta, entries, liveBytes: ledger.liveBytes }
  throw unusable(path, `it is damaged (${fault}), and there is no room to rebuild it: ${text}`, why)
}
