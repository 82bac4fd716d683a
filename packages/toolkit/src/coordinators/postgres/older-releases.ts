// Version 0.5 and earlier cannot end the transaction of a frozen holder, and rely on the server's
// timeout. So `fence` has to know whether such an older process is running. The database role that
// calls `fence` may have access to the lease table only. Each member lookup that finds an older
// process therefore records that in a row of the lease table.
import { LISTED_MS } from '../database/discovery.ts'

/**
 * The suffix of the instance id of each process that can end fenced transactions. It is part of the
 * stored format.
 */
export const ENDS_FENCES = '+fences'

/**
 * The name of the row that marks an older release. It cannot collide with a lease, because stored
 * names never contain a lone backslash.
 */
const NAME = "chr(92) || 'older'"

export const noteOlderSql = (schema: string): string => `
  INSERT INTO ${schema}.hearsay_leases (app, name, holder, token, expires_at)
  VALUES ($1, ${NAME}, '', 0, now() + interval '${LISTED_MS} ms')
  ON CONFLICT (app, name) DO UPDATE SET expires_at = excluded.expires_at`

/**
 * Builds SQL that tests whether a process of version 0.5 or earlier is running. It checks the
 * application of the outer query's row `lease`.
 */
export const hasOlderSql = (table: string): string => `EXISTS (
  SELECT FROM ${table} AS older
  WHERE older.app = lease.app AND older.name = ${NAME} AND older.expires_at > clock_timestamp())`
