// A low fillfactor keeps renewals fast while an old snapshot, such as that of a pg_dump, is open.
// PostgreSQL then keeps every version of a lease's row. A version that does not fit on the row's
// page needs an index entry, which each later renewal has to follow. On pages that start nearly
// empty, nine of ten versions fit.
import type { QueryConfig } from 'pg'
import type { Send } from '../database/sql-database.ts'

export const FILLFACTOR = 'fillfactor = 10'

export const OLD_SNAPSHOT_ADVICE = `Look in pg_stat_activity for a pg_dump or another long transaction, and end it. If hearsay's role does not own its tables, have their owner run: ALTER TABLE hearsay_leases SET (${FILLFACTOR}).`

/**
 * Whether a row of `pg_class` is a lease table that has no fillfactor yet, and that this role may
 * alter. A value that the owner has set is kept.
 */
export const NEEDS_FILLFACTOR = `relname = 'hearsay_leases' AND pg_has_role(relowner, 'USAGE')
  AND concat(reloptions) NOT LIKE '%fillfactor=%'`

/**
 * Sets the fillfactor of a table that was created without one. The statement's lock blocks no
 * reads or writes, and the statement waits neither for a vacuum nor for a standby. A failure is
 * ignored, because the next process that starts tries again.
 */
export async function setFillfactor(
  send: Send<QueryConfig<unknown[]>>,
  schema: string,
): Promise<void> {
  const text = `SET LOCAL lock_timeout = 1; SET LOCAL statement_timeout = 250;
    SET LOCAL synchronous_commit = off; ALTER TABLE ${schema}.hearsay_leases SET (${FILLFACTOR})`
  await send({ text }).catch(() => undefined)
}
