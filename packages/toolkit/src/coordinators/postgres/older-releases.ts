// Version 0.5 and earlier cannot end the transaction of a frozen holder, and rely on the server's
// timeout. So `fence` has to know whether such an older process is running. The member table shows
// that, but `fence` may be allowed to read only the lease table. So when a lookup finds an older
// process, it writes a marker row to the lease table.
import { LISTED_MS } from '../database/discovery.ts'

/**
 * A process appends this to its instance id to show that it can end fenced transactions. It is part
 * of the stored format.
 */
export const ENDS_FENCES = '+fences'

/**
 * The name of a marker row in hearsay_leases, which shows that a process of version 0.5 or earlier
 * is running. No lease can have this name, because a backslash in a lease's stored name is always
 * followed by `u`.
 */
const NAME = "chr(92) || 'older'"

export const noteOlderSql = (schema: string): string => `
  INSERT INTO ${schema}.hearsay_leases (app, name, holder, token, expires_at)
  VALUES ($1, ${NAME}, '', 0, now() + interval '${LISTED_MS} ms')
  ON CONFLICT (app, name) DO UPDATE SET expires_at = excluded.expires_at`

/**
 * Builds SQL that tests whether a process of version 0.5 or earlier was seen in the member table
 * within the last `LISTED_MS`. The enclosing query must provide `lease.app`.
 */
export const hasOlderSql = (table: string): string => `EXISTS (
  SELECT FROM ${table} AS older
  WHERE older.app = lease.app AND older.name = ${NAME} AND older.expires_at > clock_timestamp())`
