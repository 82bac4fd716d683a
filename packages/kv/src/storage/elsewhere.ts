import { mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { CheckedEntries } from './checked-entries.ts'
import { openDatabase } from './database.ts'
import { confirmedPath } from './files.ts'
import { type Inspection, inspect } from './inspection.ts'
import { namesIn } from './snapshot.ts'
import { readConfirmed } from './witness.ts'

/** Where there may be room if the disk of the data directory is full. The first one is in memory. */
const places = ['/dev/shm', tmpdir()]

export interface Read extends Pick<Inspection, 'meta' | 'fault'> {
  readonly entries: CheckedEntries
}

/** LevelDB writes when it opens: so it gets a directory elsewhere, with links to the files. */
export async function readElsewhere(path: string): Promise<Read> {
  let failure: unknown
  for (const place of places) {
    try {
      return await readIn(place, path)
    } catch (error) {
      failure = error
    }
  }
  throw failure
}

async function readIn(place: string, path: string): Promise<Read> {
  const links = await mkdtemp(join(place, 'hearsay-'))
  try {
    for (const name of await namesIn(path)) {
      if (name !== 'LOCK') await symlink(resolve(path, name), join(links, name))
    }
    const database = await openDatabase(links)
    try {
      const entries = new CheckedEntries()
      const confirmed = await readConfirmed(confirmedPath(path))
      const { meta, fault } = await inspect(database, confirmed, entries)
      return { meta, fault, entries }
    } finally {
      await database.close()
    }
  } finally {
    await rm(links, { recursive: true, force: true })
  }
}
