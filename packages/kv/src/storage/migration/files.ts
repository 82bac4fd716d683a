// Finds out which of LevelDB's files count. Its manifest lists them, and `CURRENT` names the manifest.
import { Buffer } from 'node:buffer'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { namesIn } from '../thread/old-files.ts'
import { Cursor } from './bytes.ts'
import { recordsIn } from './logs.ts'
import { hasIntactBlock } from './tables.ts'

/** The fields of a manifest by tag, as a letter for each number (n) and each run of bytes (b). */
const FIELDS = ['', 'b', 'n', 'n', 'n', 'nb', 'nn', 'nnnbb', '', 'n']
const [OLDEST_LOG, LAST_SEQUENCE, REMOVED_TABLE, NEW_TABLE] = [2, 4, 6, 7]

export interface Files {
  /** The paths of the tables and logs that LevelDB would read. */
  readonly listed: readonly string[]
  /** These paths, and those of the files that a damaged manifest may have forgotten. */
  readonly possible: readonly string[]
  /** No listed table has a higher sequence number. */
  readonly lastSequence: number
}

export function dataFiles(folder: string): string[] {
  const names = namesIn(folder).filter((name) => /^\d+\.(ldb|log)$/.test(name))
  return names.sort()
}

export function filesIn(folder: string): Files {
  const { sizes, removed, oldestLog, lastSequence } = readManifest(folder)
  const files = dataFiles(folder).map((name) => {
    const [path, number] = [join(folder, name), Number.parseInt(name, 10)]
    const isLog = name.endsWith('.log')
    const isListed = isLog ? number >= oldestLog : sizes.has(number)
    const isComplete = !isLog && existsSync(path) && statSync(path).size === sizes.get(number)
    return { path, isListed, isComplete, isReplaced: !isListed && (isLog || removed.has(number)) }
  })
  // A crash can leave files that a compaction has replaced. They would bring deleted keys back, so
  // they count only if their replacement is lost.
  const hasAllTables = files.filter(({ isComplete }) => isComplete).length === sizes.size
  return {
    listed: files.filter(({ isListed }) => isListed).map(({ path }) => path),
    possible: files.filter((file) => !(file.isReplaced && hasAllTables)).map(({ path }) => path),
    lastSequence,
  }
}

/** Whether the manifest lists a table of which nothing can be read. */
export function lacksTable(folder: string): boolean {
  const pathOf = (table: number): string => join(folder, `${String(table).padStart(6, '0')}.ldb`)
  const tables = [...readManifest(folder).sizes.keys()]
  return tables.some((table) => !hasIntactBlock(readOrEmpty(pathOf(table))))
}

function readManifest(folder: string) {
  const name = readOrEmpty(join(folder, 'CURRENT')).toString('latin1').trim()
  const edits = /^MANIFEST-\d+$/.test(name) ? recordsIn(readOrEmpty(join(folder, name))) : []
  const [sizes, removed] = [new Map<number, number>(), new Set<number>()]
  let [oldestLog, lastSequence] = [0, Number.POSITIVE_INFINITY]
  for (const edit of edits) {
    for (const cursor = new Cursor(edit); cursor.leftBytes > 0;) {
      const tag = cursor.number()
      const [first, table, size] = Array.from(FIELDS[tag] ?? '', (kind) =>
        kind === 'n' ? cursor.number() : cursor.bytes().length,
      )
      if (tag === OLDEST_LOG) oldestLog = first
      if (tag === LAST_SEQUENCE) lastSequence = first
      if (tag === NEW_TABLE) sizes.set(table, size)
      if (tag !== REMOVED_TABLE) continue
      sizes.delete(table)
      removed.add(table)
    }
  }
  return { sizes, removed, oldestLog, lastSequence }
}

/**
 * A file that is missing, or that the disk twice fails to read, counts as empty. The ledger then shows
 * the damage. Other errors, such as a lack of descriptors, say nothing about the file.
 */
export function readOrEmpty(path: string): Buffer {
  for (let attempt = 0; attempt < 2; attempt++) {
    try {
      return readFileSync(path)
    } catch (error) {
      if (!/^(ENOENT|EISDIR|EIO)$/.test(String((error as NodeJS.ErrnoException).code))) throw error
    }
  }
  return Buffer.alloc(0)
}
