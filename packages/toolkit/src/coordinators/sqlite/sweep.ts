import { CLAIM_RETENTION_MS } from '../../leases/store/lease-store.ts'
import type { SharedFile, ValuesAt } from './file.ts'

const TABLES = ['leases', 'members', 'claims']
/** One slice takes a few milliseconds, for which the file is locked and the event loop blocked. */
export const SLICE_ROWS = 1_000

const IS_CLOCK_BACK = 'SELECT 1 FROM sweep WHERE at > :now'
/** This write also keeps temp-file cleaners from taking the file for unused. */
const NOTE_SWEEP = 'UPDATE sweep SET at = :now'

const slice = (table: string, condition: string): string =>
  `(app, name) IN (SELECT app, name FROM ${table} WHERE ${condition} LIMIT ${SLICE_ROWS}) RETURNING 1`
const rewind = (table: string): string =>
  `UPDATE ${table} SET until = :now + ttl WHERE ${slice(table, 'until > :now + ttl + 1000')}`
const deleteExpired = (table: string): string =>
  `DELETE FROM ${table} WHERE ${slice(table, `until < :now - ${CLAIM_RETENTION_MS}`)}`

const atNow: ValuesAt = (now) => ({ now })

/**
 * Deletes the rows that expired more than `CLAIM_RETENTION_MS` ago, of all applications. After the
 * clock was set back, it also shortens each row to its own duration. A dead holder's lease would
 * otherwise last that much longer.
 */
export async function sweep(file: SharedFile): Promise<void> {
  const inSlices = async (statementOf: (table: string) => string): Promise<void> => {
    for (const sql of TABLES.map(statementOf)) {
      while ((await file.run(sql, atNow)).length === SLICE_ROWS);
    }
  }
  if ((await file.run(IS_CLOCK_BACK, atNow)).length > 0) await inSlices(rewind)
  await file.run(NOTE_SWEEP, atNow)
  await inSlices(deleteExpired)
}
