// LevelDB skips a log that it cannot read, and accepts a manifest whose end is missing, both without
// an error. So we read from these files what an opening has to find. They share one format:
//
//     file       blocks of 32 KiB, which no fragment crosses
//     fragment   checksum u32 | length u16 | type u8 | a record, or a part of a record
import { Buffer } from 'node:buffer'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ByteReader } from '@hearsay/memberlist/wire'
import { CHECKSUM_BYTES, ledgerKey, recordOf } from './checked-record.ts'
import { diskRefuses } from './disk.ts'
import { namesIn } from './folders.ts'
import { decodeLine, ENCODED_LINE_BYTES } from './ledger.ts'
import { checksum } from './tables.ts'

const BLOCK_BYTES = 32_768
const HEADER_BYTES = 7
const [WHOLE_RECORD, LAST_PART] = [1, 4]
/** The tag of a manifest's field that names the oldest log whose records are in no table yet. */
const LOG_NUMBER = 2

/** Returns the number of the newest batch in a database's logs, or 0 if the logs are empty. */
export async function lastLoggedBatch(path: string): Promise<number> {
  let sequence = 0
  for (const name of await namesIn(path)) {
    if (!name.endsWith('.log')) continue
    // Every batch ends with the ledger's record.
    const batch = lastRecordOf(await readFile(join(path, name)))
    const record = recordOf(ledgerKey, batch.subarray(-CHECKSUM_BYTES - ENCODED_LINE_BYTES))
    const line = record && decodeLine(record)
    if (typeof line === 'object') sequence = Math.max(sequence, line.sequence)
  }
  return sequence
}

/**
 * Whether the manifest, LevelDB's list of its files, refers to a log that a newer table has replaced.
 * LevelDB would reuse that table's name and overwrite the table, even through a hard link.
 */
export async function isManifestOutdated(path: string): Promise<boolean> {
  try {
    const manifest = await manifestName(path)
    const reader = new ByteReader(lastRecordOf(await readFile(join(path, manifest))))
    // A record begins with three pairs of a tag and a number: log, previous log and next file.
    const [tag, log, , , , nextFile] = Array.from({ length: 6 }, () => reader.uint())
    if (reader.failed || tag !== LOG_NUMBER) return false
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

/** Returns the last complete record before the first damaged fragment, or an empty buffer. */
function lastRecordOf(file: Buffer): Buffer {
  let complete: Buffer[] = []
  const parts: Buffer[] = []
  for (let at = 0; at + HEADER_BYTES <= file.length; ) {
    const typeAt = at + HEADER_BYTES - 1
    const end = at + HEADER_BYTES + file.readUInt16LE(at + 4)
    if (end > file.length || file.readUInt32LE(at) !== checksum(file, [typeAt, end])) break
    parts.push(file.subarray(typeAt + 1, end))
    if (file[typeAt] === WHOLE_RECORD || file[typeAt] === LAST_PART) complete = parts.splice(0)
    const leftInBlock = BLOCK_BYTES - (end % BLOCK_BYTES)
    at = leftInBlock < HEADER_BYTES ? end + leftInBlock : end
  }
  return Buffer.concat(complete)
}
