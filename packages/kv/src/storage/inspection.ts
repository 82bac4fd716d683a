import { Buffer } from 'node:buffer'
import { KvError } from '../errors.ts'
import type { CheckedEntries } from './checked-entries.ts'
import { CHECKSUM_BYTES, hasRightChecksum, recordOf, spaces } from './checked-record.ts'
import { type Database, type StoredPair, scan, unusable } from './database.ts'
import { reasonOf } from './disk.ts'
import { decodeLine, Ledger } from './ledger.ts'
import type { StoredEntry } from './storage.ts'

export interface Inspection {
  readonly ledger: Ledger
  readonly meta: Map<string, Uint8Array>
  /**
   * A description of the damage, worded to fit into a sentence. Undefined if the files are intact.
   */
  readonly fault: string | undefined
  /** False if LevelDB reported an error before the last record. */
  readonly isReadToEnd: boolean
}

/**
 * Reads all records to detect damage. Each batch stores the count and checksum of all records (the
 * ledger), and the records must match it.
 * @param minSequence the number of a batch that was stored, which reveals a loss of the newest batches
 * @param entries receives the intact entries
 * @throws KvError if a later version of hearsay has written the files, or if memory runs out
 */
export async function inspect(
  database: Database,
  minSequence: number,
  entries?: CheckedEntries,
): Promise<Inspection> {
  const ledger = new Ledger()
  const meta = new Map<string, Uint8Array>()
  let line = decodeLine(Buffer.alloc(0))
  entries?.begin(0)
  let broken = 0
  let fault: string | undefined
  try {
    // Read the stored totals (the ledger) first, because the count of records is needed to report
    // the progress.
    line = await readLine(database)
    const expected = typeof line === 'object' ? line.count : 0
    entries?.begin(expected)
    ledger.expect(expected)
    for await (const pairs of scan(database)) {
      const intact: StoredPair[] = []
      for (const pair of pairs) {
        const { 0: key, 1: value } = pair
        if (!hasRightChecksum(key, value)) broken++
        else if (key[0] !== spaces.ledger) {
          ledger.setNew(key, value)
          if (key[0] === spaces.entry) intact.push(pair)
          if (key[0] === spaces.meta) {
            meta.set(key.toString('utf8', 1), Uint8Array.from(value.subarray(CHECKSUM_BYTES)))
          }
        }
      }
      if (intact.length > 0) entries?.add(intact)
    }
  } catch (error) {
    // Running out of memory does not mean that the files are damaged.
    if (error instanceof RangeError) throw unusable(database.location, error.message, error)
    fault = reasonOf(error).text
  }
  if (line === 'newer') throw newerVersion(database.location)
  const isReadToEnd = fault === undefined
  const agrees = ledger.agreesWith(line ?? { sequence: 0, count: 0, sum: 0 })
  if (broken > 0) fault ??= `${broken} of its records ${broken === 1 ? 'is' : 'are'} broken`
  if (!agrees) fault ??= 'records are missing from it'
  const { sequence } = ledger.line
  if (sequence < minSequence) fault ??= lostWrites(minSequence - sequence)
  return { ledger, meta, fault, isReadToEnd }
}

/** Checks only that the database has the batch with this number, and returns its last number. */
export async function inspectLastBatch(
  database: Database,
  minSequence: number,
): Promise<{ sequence: number; fault: string | undefined }> {
  const line = await readLine(database)
  if (line === 'newer') throw newerVersion(database.location)
  const sequence = line?.sequence ?? 0
  return {
    sequence,
    fault: sequence < minSequence ? lostWrites(minSequence - sequence) : undefined,
  }
}

async function readLine(database: Database): Promise<ReturnType<typeof decodeLine>> {
  let record: Buffer | undefined
  for await (const [[key, value]] of scan(database, spaces.ledger)) record = recordOf(key, value)
  return record && decodeLine(record)
}

export function lostWrites(count: number): string {
  return `its last ${count} writes are missing`
}

export async function* entriesOf(database: Database): AsyncGenerator<readonly StoredEntry[]> {
  for await (const pairs of scan(database, spaces.entry)) {
    yield pairs.map(([key, value]) => {
      const record = recordOf(key, value)
      if (record === undefined) throw changedUnderneath(database.location)
      // Copy the record. LevelDB returns many records as views of one buffer, which a single
      // long-lived value would keep in memory.
      return { key: key.subarray(1), record: new Uint8Array(record) }
    })
  }
}

function changedUnderneath(path: string): KvError {
  return new KvError(
    'ERR_KV_STORAGE',
    `${path} has been damaged since it was opened. Restart the process to repair it.`,
    { reason: 'damaged', path },
  )
}

export function newerVersion(path: string): KvError {
  return new KvError(
    'ERR_KV_STORAGE',
    `${path} was written by a later version of hearsay; run that version, or give another directory.`,
    { reason: 'version', path },
  )
}
