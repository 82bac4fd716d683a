import { CLAIM_RETENTION_MS } from '../../leases/store/lease-store.ts'
import type { Database, Statement } from './database.ts'

/**
 * The app and name of a special row in hearsay_leases. It keeps the highest token of all deleted
 * leases, so that new tokens are higher even if the database's clock is set back. Its name is a
 * lone backslash, which no lease can have.
 */
export const TOKEN_FLOOR = "'', chr(92)"

const BATCH_ROWS = 5_000

const deleteExpired = (table: string): string => `
  DELETE FROM ${table} WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM ${table} WHERE expires_at < now() - interval '${CLAIM_RETENTION_MS} ms'
    LIMIT ${BATCH_ROWS} FOR UPDATE SKIP LOCKED))`

const statement: Statement = (schema) => ({
  text: `
    WITH members AS (${deleteExpired(`${schema}.hearsay_members`)}),
    claims AS (${deleteExpired(`${schema}.hearsay_claims`)} RETURNING 1),
    leases AS (${deleteExpired(`${schema}.hearsay_leases`)} RETURNING token),
    raised AS (
      INSERT INTO ${schema}.hearsay_leases AS floor (app, name, token, expires_at)
      SELECT ${TOKEN_FLOOR}, max(token), 'infinity' FROM leases HAVING count(*) > 0
      ON CONFLICT (app, name) DO UPDATE SET token = greatest(floor.token, excluded.token))
    SELECT greatest((SELECT count(*) FROM claims), (SELECT count(*) FROM leases)) AS deleted`,
})

/**
 * Deletes the rows that expired more than `CLAIM_RETENTION_MS` ago. It covers all applications,
 * since a retired application cannot delete its own.
 */
export async function sweep(database: Database, signal: AbortSignal): Promise<void> {
  for (;;) {
    const [{ deleted }] = await database.query<'deleted'>(statement, signal)
    if (Number(deleted) < BATCH_ROWS) return
  }
}
