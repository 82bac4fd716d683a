import { CLAIM_RETENTION_MS } from '../../leases/store/lease-store.ts'
import { after, type Database } from './database.ts'

/**
 * The id of a special row in hearsay_stores. It keeps the highest token of all deleted leases, so
 * that new tokens are higher even if the database's clock is set back.
 */
export const TOKEN_FLOOR = `x'${'00'.repeat(32)}'`

const BATCH_ROWS = 2_000
const LONG_AGO = after(-CLAIM_RETENTION_MS)

/**
 * Deletes a batch of old rows without waiting for any row that a fenced transaction has locked. The
 * subquery skips locked rows. The DELETE then goes by primary key, so that it touches no other row.
 */
const deleteExpired = (table: string, ...key: string[]): string => `
  DELETE ${table} FROM (
    SELECT ${key.join()} FROM ${table} WHERE expires_at < ${LONG_AGO}
    LIMIT ${BATCH_ROWS} FOR UPDATE SKIP LOCKED) AS old
  STRAIGHT_JOIN ${table} FORCE INDEX (PRIMARY)
    ON ${key.map((column) => `${table}.${column} = old.${column}`).join(' AND ')};
  SELECT ROW_COUNT() AS deleted`

// Finds old leases without locking. A locking scan holds every row for a moment, during which
// `acquire` would mistake a free lease for a busy one.
const FIND_LEASES = `
  SELECT HEX(id) AS id FROM hearsay_leases
  WHERE part = 'lease' AND expires_at < ${LONG_AGO} LIMIT ${BATCH_ROWS}`

const deleteLeases = (ids: string): string => `
  INSERT INTO hearsay_stores
  SELECT ${TOKEN_FLOOR}, '', '', highest FROM (
    SELECT MAX(token) AS highest FROM hearsay_leases WHERE part = 'lease' AND expires_at < ${LONG_AGO}
  ) AS old WHERE highest IS NOT NULL
  ON DUPLICATE KEY UPDATE value = GREATEST(value, highest);
  DELETE hearsay_leases FROM (
    SELECT lease.id FROM hearsay_leases AS lease FORCE INDEX (PRIMARY)
    STRAIGHT_JOIN hearsay_leases AS guard FORCE INDEX (PRIMARY)
      ON guard.part = 'guard' AND guard.id = lease.id
    WHERE lease.part = 'lease' AND lease.id IN (${ids}) AND lease.expires_at < ${LONG_AGO}
      AND lease.token <= (SELECT value FROM hearsay_stores WHERE id = ${TOKEN_FLOOR})
    LIMIT ${BATCH_ROWS} FOR UPDATE SKIP LOCKED) AS old
  STRAIGHT_JOIN (SELECT 'lease' AS part UNION ALL SELECT 'guard') AS parts
  STRAIGHT_JOIN hearsay_leases FORCE INDEX (PRIMARY)
    ON hearsay_leases.part = parts.part AND hearsay_leases.id = old.id;
  SELECT ROW_COUNT() AS deleted`

const DELETE_OTHERS = [
  deleteExpired('hearsay_members', 'id'),
  deleteExpired('hearsay_claims', 'id'),
  deleteExpired('hearsay_fences', 'id', 'connection_id'),
].join(';')

/**
 * Deletes the rows that expired more than `CLAIM_RETENTION_MS` ago. It covers all applications,
 * since a retired application cannot delete its own.
 */
export async function sweep(database: Database, signal: AbortSignal): Promise<void> {
  for (;;) {
    const old = await database.query<'id'>(() => FIND_LEASES, signal)
    const ids = old.map(({ id }) => `x'${id}'`).join()
    const statements = ids === '' ? DELETE_OTHERS : `${DELETE_OTHERS};${deleteLeases(ids)}`
    const counts = await database.query<'deleted'>(() => statements, signal)
    if (counts.every(({ deleted }) => Number(deleted) < BATCH_ROWS)) return
  }
}
