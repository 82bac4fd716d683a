// Every start, reopening and repair of the store's database goes through `openSafely`. Its rules hold
// even if a file operation fails or the process is killed:
//
// - The old files stay until their replacement is known to be complete.
// - A database is created only where none has been.
// - The opened database holds the last batch that is known to be stored. Only a start may go on
//   with less, after a repair that it reports.
import { KvError } from '../errors.ts'
import { closingOnFailure } from './closing-on-failure.ts'
import { type Database, hasDatabase, openDatabase } from './database.ts'
import { diskRefuses, reasonOf } from './disk.ts'
import { lostWrites } from './inspection.ts'
import { lastLoggedBatch } from './logs.ts'
import { finishRebuild, rebuild } from './rebuild.ts'
import {
  findSnapshot,
  removeSnapshot,
  removeSnapshots,
  restoreSnapshot,
  takeSnapshot,
} from './snapshot.ts'
import { confirmedPath, readConfirmed } from './witness.ts'

interface Checked {
  /** A description of the damage, worded to fit into a sentence. */
  readonly fault: string | undefined
}

interface Opening<Found extends Checked> {
  /** Looks for damage in the opened database, which must hold the batch with this number. */
  readonly check: (database: Database, minSequence: number) => Promise<Found>
  /**
   * For a reopening, the number of the last batch that this process has stored or loaded. A
   * reopening never repairs, because the running store would not know which keys the disk has lost.
   */
  readonly storedSequence?: number | undefined
  /** False skips the verification of the table files, if they have been verified before. */
  readonly checksTables?: boolean
}

interface Opened<Found> {
  readonly database: Database
  readonly found: Found
  /** The damage that this opening has repaired. */
  readonly repairedFault?: string
}

/** The files no longer hold everything that was stored in them. */
export class DamageError extends Error {
  constructor(fault: string) {
    super(
      `it is damaged (${fault}). A restart rebuilds it, but export the keys first unless another member has them`,
    )
  }
}

/** @throws KvError, DamageError, or the error of a disk that refuses writes */
export async function openSafely<Found extends Checked>(
  path: string,
  opening: Opening<Found>,
): Promise<Opened<Found>> {
  await finishRebuild(path)
  const outcome = await attemptTwice(path, opening)
  if (typeof outcome !== 'string') return outcome
  // A process that is out of descriptors or memory has learnt nothing about the files.
  if (/too many open files|allocate memory|not enough memory/i.test(outcome))
    throw new Error(outcome)
  if (opening.storedSequence !== undefined) throw new DamageError(outcome)
  await rebuild(path)
  const repaired = await attemptTwice(path, opening)
  if (typeof repaired === 'string') throw new Error(`it is damaged after a repair (${repaired})`)
  return { ...repaired, repairedFault: outcome }
}

/** LevelDB hides a failed read, which then looks like damage. Real damage shows a second time. */
async function attemptTwice<Found extends Checked>(
  path: string,
  opening: Opening<Found>,
): Promise<Opened<Found> | string> {
  const outcome = await attempt(path, opening)
  return typeof outcome === 'string' ? attempt(path, opening) : outcome
}

/** Returns the checked database, or else puts the old files back and describes their damage. */
async function attempt<Found extends Checked>(
  path: string,
  { check, storedSequence = 0, checksTables = true }: Opening<Found>,
): Promise<Opened<Found> | string> {
  const confirmed = await readConfirmed(confirmedPath(path))
  const knownSequence = Math.max(storedSequence, confirmed ?? 0)
  const isNew = !(await hasDatabase(path))
  if (isNew && knownSequence > 0) return lostWrites(knownSequence)

  const interrupted = await findSnapshot(path, confirmed)
  const snapshot = interrupted ?? (await takeSnapshot(path, confirmed))
  let database: Database | undefined
  let found: Found
  let minSequence: number
  try {
    database = await openDatabase(path, { createIfMissing: isNew, checksTables })
    // The witness may be behind after a crash, so the old logs have a say too. An unreadable log is
    // damage, and no sign of a disk that refuses writes.
    const logged = await lastLoggedBatch(snapshot).catch((error: unknown) => {
      throw diskRefuses(error) ? new Error('its log cannot be read') : error
    })
    if (confirmed === undefined) throw new Error('the count of its writes is broken')
    minSequence = Math.max(knownSequence, logged)
    found = await check(database, minSequence)
  } catch (error) {
    const isDamage = !(error instanceof KvError || diskRefuses(error))
    await database?.close()
    // An opening that fails has replaced no file, and may have failed on another process's lock.
    if (database !== undefined || (isDamage && interrupted !== undefined)) {
      await restoreSnapshot(path, snapshot)
    } else if (interrupted === undefined) await removeSnapshot(snapshot).catch(() => undefined)
    if (isDamage) return reasonOf(error).text
    throw error
  }
  if (found.fault !== undefined) {
    await database.close()
    await restoreSnapshot(path, snapshot)
    return found.fault
  }
  return withoutSnapshots(path, { database, found }, (reopened) => check(reopened, minSequence))
}

/**
 * Removes the snapshots of a checked database. Windows may refuse to delete a hard link to a file
 * that is open, so the database may have to be closed meanwhile. Its log is empty by now, but it is
 * checked again, since another process may have written while we did not hold the lock.
 */
async function withoutSnapshots<Found extends Checked>(
  path: string,
  opened: Opened<Found>,
  check: (database: Database) => Promise<Found>,
): Promise<Opened<Found> | string> {
  try {
    await removeSnapshots(path)
    return opened
  } catch {
    await opened.database.close()
  }
  await removeSnapshots(path)
  const database = await openDatabase(path, { checksTables: false })
  const found = await closingOnFailure(database, () => check(database))
  if (found.fault === undefined) return { database, found }
  await database.close()
  return found.fault
}
