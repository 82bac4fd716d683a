// The manifest is LevelDB's list of its files, and the file `CURRENT` has its name. Its records
// consist of fields, each of which begins with a tag.
import { Buffer } from 'node:buffer'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'
import { diskRefuses } from './disk.ts'
import { namesIn, removeAll } from './folders.ts'
import { encodeLog, lastRecordOf } from './logs.ts'
import { hasFooter } from './tables.ts'

/** `log` names the oldest log whose records are in no table yet. */
const tags = { log: 2, nextFile: 3, lastSequence: 4, table: 7 }
/** LevelDB hides records with a higher sequence number than the manifest's. None gets this high. */
const LAST_SEQUENCE = 2 ** 47
/** Two keys around all stored keys, each with its length and the eight bytes that LevelDB appends. */
const ALL_KEYS = Buffer.from([0, 255].flatMap((byte) => [9, byte, 0, 0, 0, 0, 0, 0, 0, 0]))

/**
 * Whether the manifest refers to a log that a newer table has replaced.
 * LevelDB would reuse that table's name and overwrite the table, even through a hard link.
 */
export async function isManifestOutdated(path: string): Promise<boolean> {
  try {
    const manifest = await manifestName(path)
    const reader = new ByteReader(lastRecordOf(await readFile(join(path, manifest))))
    // LevelDB begins a record with three pairs of a tag and a number: log, previous log and next file.
    const [tag, log, , , , nextFile] = Array.from({ length: 6 }, () => reader.uint())
    if (reader.failed || tag !== tags.log) return false
    const names = await readdir(path)
    const numbersOf = (ending: string): number[] =>
      names.filter((name) => name.endsWith(ending)).map((name) => Number.parseInt(name, 10))
    return !numbersOf('.log').includes(log) && numbersOf('.ldb').some((table) => table >= nextFile)
  } catch (error) {
    // LevelDB itself reports a manifest that it cannot find.
    if (diskRefuses(error)) throw error
    return false
  }
}

export async function manifestName(path: string): Promise<string> {
  return (await readFile(join(path, 'CURRENT'), 'latin1')).trim()
}

/**
 * Replaces the manifest by one that lists every readable table and all logs. Hard links to the old
 * files keep their content.
 *
 * LevelDB's own repair is not safe: it aborts the process if a table is empty or a read fails, and it
 * silently drops a log if the disk is full.
 */
export async function replaceManifest(path: string): Promise<void> {
  const record = new ByteWriter()
  let nextFile = 2
  for (const name of await namesIn(path)) {
    if (name === 'CURRENT' || name.startsWith('MANIFEST-')) await removeAll(join(path, name))
    const number = Number.parseInt(name, 10)
    if (number >= nextFile) nextFile = number + 1
    if (!/^\d{6,}\.ldb$/.test(name)) continue
    const table = await readFile(join(path, name)).catch(() => Buffer.alloc(0))
    // The table goes to level 0, where the keys of tables may overlap.
    if (hasFooter(table))
      record.uint(tags.table).uint(0).uint(number).uint(table.length).raw(ALL_KEYS)
  }
  record.uint(tags.nextFile).uint(nextFile).uint(tags.log).uint(0)
  record.uint(tags.lastSequence).uint(LAST_SEQUENCE)
  await writeFile(join(path, 'MANIFEST-000001'), encodeLog(record.take()))
  await writeFile(join(path, 'CURRENT'), 'MANIFEST-000001\n')
}
