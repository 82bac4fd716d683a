import { Buffer } from 'node:buffer'
import { KvError } from '../errors.ts'
import type { CheckedEntries } from './checked-entries.ts'
import { recordOf, spaces, storedKey } from './checked-record.ts'
import { type Database, type StoredPair, scan, unusable } from './database.ts'
import { reasonOf } from './disk.ts'
import { decodeLine, Ledger } from './ledger.ts'
import type { StoredEntry } from './storage.ts'

export const ledgerKey = storedKey(spaces.ledger, Buffer.alloc(0))

export interface Inspection {
  readonly ledger: Ledger
  readonly meta: Map<string, Uint8Array>
  /**
   * A description of the damage, worded to fit into a sentence. Undefined if the files are intact.
   */
  readonly fault: string | undefined
}

/**
 * Reads all records to detect damage. Each batch stores the count and checksum of all records (the
 * ledger), and the records must match it. A separate file has the number of the last batch, which
 * reveals whether the newest batches were lost.
 * @param confirmed the number in that file, or undefined if the file is damaged
 * @param entries receives the intact entries
 * @throws KvError if a later version of hearsay has written the files, or if memory runs out
 */
export async function inspect(
  database: Database,
  confirmed: number | undefined,
  entries?: CheckedEntries,
): Promise<Inspection> {
  const ledger = new Ledger()
  const meta = new Map<string, Uint8Array>()
  let line = decodeLine(Buffer.alloc(0))
  let broken = 0
  let fault: string | undefined
  try {
    // Read the stored totals (the ledger) first, because the count of records is needed to report
    // the progress.
    for await (const [[key, value]] of scan(database, spaces.ledger)) {
      line = decodeLine(recordOf(key, value) ?? Buffer.alloc(0))
    }
    entries?.begin(typeof line === 'object' ? line.count : 0)
    for await (const pairs of scan(database)) {
      const intact: StoredPair[] = []
      for (const pair of pairs) {
        const { 0: key, 1: value } = pair
        const record = recordOf(key, value)
        if (record === undefined) broken++
        else if (key[0] !== spaces.ledger) {
          ledger.setNew(key, value)
          if (key[0] === spaces.entry) intact.push(pair)
          if (key[0] === spaces.meta) meta.set(key.toString('utf8', 1), Uint8Array.from(record))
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
  const agrees = ledger.agreesWith(line ?? { sequence: 0, count: 0, sum: 0 })
  if (broken > 0) fault ??= `${broken} of its records ${broken === 1 ? 'is' : 'are'} broken`
  if (!agrees) fault ??= 'records are missing from it'
  if (confirmed === undefined) fault ??= 'the count of its writes is broken'
  else if (ledger.line.sequence < confirmed) {
    fault ??= `its last ${confirmed - ledger.line.sequence} writes are missing`
  }
  return { ledger, meta, fault }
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
