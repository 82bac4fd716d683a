// classic-level makes two buffers of their own for each record that it reads, which takes a third
// of a restart. So the first reading goes to the table files. It is trusted only if it agrees with
// the ledger, which LevelDB itself reads.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { type Database, SCAN_BYTES, SCAN_RECORDS, type StoredPair } from './database.ts'
import { compareStoredKeys, inTableOrder, pairsOf, SUFFIX_BYTES, VALUE } from './table-entries.ts'
import { dataBlocks, hasFooter } from './tables.ts'

interface Table {
  readonly path: string
  readonly bytes: number
}

/** Tables whose keys follow each other, and the next of their entries. */
interface Run {
  readonly rest: Iterator<StoredPair, undefined>
  head: StoredPair | undefined
}

/**
 * Like `scan`, for a database that has just been opened, and so has everything in its tables.
 * @throws Error if it cannot read them, which says nothing about whether LevelDB can
 */
export async function* scanTables(database: Database): AsyncGenerator<StoredPair[]> {
  // While an iterator is open, a compaction deletes none of its files.
  const pin = database.iterator()
  try {
    let part: StoredPair[] = []
    let bytes = 0
    for (const pair of merged(runsOf(database))) {
      bytes += pair[1].length
      if (part.push(pair) < SCAN_RECORDS && bytes < SCAN_BYTES) continue
      yield part
      await setImmediate()
      part = []
      bytes = 0
    }
    yield part
  } finally {
    await pin.close()
  }
}

/** The tables of level 0 may overlap. Those of each further level are in order. */
function runsOf(database: Database): Run[] {
  const [first, ...further] = database
    .getProperty('leveldb.sstables')
    .split(/^--- level \d+ ---$/m)
    .slice(1)
    .map((level) =>
      [...level.matchAll(/^ (\d+):(\d+)\[/gm)].map(([, number, bytes]) => ({
        path: join(database.location, `${number.padStart(6, '0')}.ldb`),
        bytes: Number(bytes),
      })),
    )
  return [...first.map((table) => [table]), ...further].map((tables) => {
    const rest = entriesOf(tables)
    return { rest, head: rest.next().value }
  })
}

function* entriesOf(tables: readonly Table[]): Generator<StoredPair, undefined> {
  for (const { path, bytes } of tables) {
    const table = readFileSync(path)
    const blocks = table.length === bytes && hasFooter(table) ? dataBlocks(table) : undefined
    if (blocks === undefined) throw new Error(`${path} is not a whole table`)
    for (const block of blocks) for (const pair of pairsOf(table, block)) yield pair
  }
}

/** The latest entry of each key, unless that is a deletion. */
function* merged(runs: readonly Run[]): Generator<StoredPair> {
  for (let before: StoredPair | undefined; ; ) {
    let first = runs[0]
    for (const run of runs) {
      if (run.head === undefined || run === first) continue
      if (first.head === undefined || inTableOrder(run.head, first.head) < 0) first = run
    }
    const pair = first.head
    if (pair === undefined) return
    first.head = first.rest.next().value
    const { 0: key, 1: value } = pair
    const isLatest = before === undefined || compareStoredKeys(before[0], key) !== 0
    before = pair
    const end = key.length - SUFFIX_BYTES
    if (isLatest && key[end] === VALUE) yield [key.subarray(0, end), value]
  }
}
