// The fenced transaction of a frozen or vanished holder would block its lease for hours, so the
// other processes close that connection. They leave a transaction alone while all its leases are
// still held, however long it is idle.
import { STILL_AT_WORK } from '../database/idle-fences.ts'
import type { Database, Statement } from './database.ts'

/**
 * Other sessions cannot see who has locked a row, so a fence also takes a shared advisory lock with
 * this key, which `pg_locks` shows. Processes of different releases must compute the same key.
 */
const keySql = (seed: string): string => `hashtextextended(
  concat_ws(chr(10), lease.tableoid, lease.app, lease.name, lease.token), ${seed})`
/**
 * `fence` shows its `idleTimeoutMs` to other sessions by taking an extra advisory lock, which they
 * can read in `pg_locks`. The lock's key is a pair: this constant and the timeout.
 */
const TIMEOUT_CLASS = 7947

/**
 * The heartbeat statement, which is only a comment. Unlike a SELECT, it also succeeds after an
 * error within a savepoint.
 */
export const HEARTBEAT = '/* hearsay: the holder of this fence is alive */'
/**
 * A fenced transaction counts as forgotten once the application has not used it for this many times
 * `leaseMs`. Without this limit, heartbeats would keep it open, and it would block its released
 * lease forever.
 *
 * A forgotten transaction gets heartbeats with the text `FORGOTTEN`. If one of its leases ended at
 * least that long ago, a process that wants the lease may end the transaction. If all its leases
 * ended that long ago, the heartbeats stop, and the server's timeout ends the transaction.
 */
export const FORGOTTEN_LEASES = 8
export const FORGOTTEN = `${HEARTBEAT} /* but has not used it for long */`

/**
 * Builds SQL that takes the advisory locks by which other sessions recognize a fenced transaction.
 * If `fence` was given an `idleTimeoutMs`, the lease's lock key is hashed with a different seed.
 * That seed tells other processes to respect the timeout, which a second lock holds.
 */
export function markSql(timeoutMs: string | undefined): string {
  const lock = (key: string): string => `pg_try_advisory_xact_lock_shared(${key})`
  if (timeoutMs === undefined) return lock(keySql('0'))
  return `${lock(keySql('1'))}, ${lock(`${TIMEOUT_CLASS}, ${timeoutMs}`)}`
}

// `oidSql` and `isSuperSql` avoid `pg_roles`, because some servers revoke the right to read it.
const oidSql = (role: string): string => `CAST(to_regrole(quote_ident(NULLIF(${role}, ''))) AS oid)`
/**
 * Tests whether a role is a superuser. PostgreSQL denies TRUNCATE on a system catalog to all other
 * roles, even if it was granted.
 */
const isSuperSql = (oid: string): string =>
  `has_table_privilege(${oid}, 'pg_catalog.pg_authid', 'TRUNCATE')`

/** Whether a role may list the open fences. */
export const maySeeSql = (role: string): string => `COALESCE(
  has_table_privilege(${oidSql(role)}, 'pg_locks', 'SELECT')
  AND has_table_privilege(${oidSql(role)}, 'pg_stat_activity', 'SELECT'), false)`

/** Whether `role` may both see that a session of `sessionRole` is idle, and terminate it. */
export const mayEndSql = (role: string, sessionRole: string): string => `EXISTS (
  SELECT FROM (SELECT ${oidSql(role)} AS oid) AS ender, (SELECT ${oidSql(sessionRole)} AS oid) AS ended
  WHERE current_setting('track_activities') = 'on'
    AND (${isSuperSql('ender.oid')} OR NOT ${isSuperSql('ended.oid')})
    AND ${maySeeSql(role)}
    AND has_function_privilege(ender.oid, CAST('pg_catalog.pg_terminate_backend' AS regproc), 'EXECUTE')
    AND (pg_has_role(ender.oid, ended.oid, 'USAGE')
      OR pg_has_role(ender.oid, 'pg_signal_backend', 'USAGE')
        AND pg_has_role(ender.oid, 'pg_read_all_stats', 'USAGE')))`

const IS_OVER = '(holder IS NULL OR expires_at <= now())'
const MARKS = "pg_locks WHERE locktype = 'advisory' AND objsubid = 1 AND mode = 'ShareLock'"

/**
 * Whether any fenced transaction may be open on the server. Other programs' shared advisory locks
 * also make this true.
 */
export const HAS_FENCES = `EXISTS (SELECT FROM ${MARKS})`
/**
 * Whether this role may read `pg_locks`. Without that privilege, any statement that contains
 * `HAS_FENCES` fails.
 */
export const MAY_SEE_LOCKS = `has_table_privilege('pg_catalog.pg_locks', 'SELECT')
  AND has_function_privilege('pg_catalog.pg_lock_status()', 'EXECUTE')`

/**
 * Builds SQL that lists the sessions with a fenced transaction. It considers the leases of
 * application $1 that meet `condition`.
 *
 * The planner expects a single lock, so it would choose a nested loop and compare each lock with
 * every lease. A FULL JOIN rules out that plan.
 */
export const fencesSql = (schema: string, condition: string): string => `(
  SELECT pid, seed, bool_or(holder IS NOT NULL AND ${IS_OVER}) AS is_expired,
    min(expires_at) AS expires_at, max(expires_at) AS last_expires_at
  FROM (SELECT holder, expires_at, seed, ${keySql('seed')} AS key
    FROM ${schema}.hearsay_leases AS lease, (VALUES (0), (1)) AS seeds (seed)
    WHERE app = $1 AND ${condition} AND ${HAS_FENCES}) AS leases
  FULL JOIN (SELECT pid, classid::bigint << 32 | objid::bigint AS key FROM ${MARKS}) AS marks USING (key)
  GROUP BY pid, seed HAVING count(seed) > 0) AS fences
  JOIN pg_stat_activity AS activity ON activity.pid = fences.pid AND datname = current_database()`

// Finds and ends idle fenced transactions. One statement does both, which leaves a session almost
// no time to begin other work in between.
//
// A session that is waiting for its client to read or send data is treated as idle too. PostgreSQL
// reports it as `active`, and applies no timeout to it.
//
// `is_overdue` marks the transactions to warn about. We may be unable to see whether another role's
// session is idle. So we warn only twice `leaseMs` after the lease has ended, which gives the
// server's idle timeout time to act.
const endSql = (schema: string): string => `
  SELECT activity.pid, usename AS role, may_end, CASE WHEN may_end AND idle_ms > 0
      AND (state LIKE 'idle in transaction%' OR wait_event_type = 'Client')
      AND (state_change <= now() - idle_ms * interval '1 ms'
        OR $2::text[] IS NOT NULL AND strpos(query, '${FORGOTTEN}') > 0
          AND expires_at <= now() - ${FORGOTTEN_LEASES} * idle_ms * interval '1 ms')
    THEN pg_terminate_backend(activity.pid) ELSE false END AS is_ended,
    expires_at < now() - 2 * $3::bigint * interval '1 ms'
      AND ($2::text[] IS NOT NULL OR strpos(query, '${HEARTBEAT}') = 0) AS is_overdue
  FROM ${fencesSql(schema, `($2::text[] IS NULL OR name = ANY ($2)) AND ${IS_OVER}`)},
  LATERAL (SELECT ${mayEndSql('current_user', 'usename')} AS may_end,
    CASE seed WHEN 0 THEN $3::bigint ELSE (SELECT max(objid::bigint) FROM pg_locks AS chosen
      WHERE (chosen.pid, chosen.locktype, chosen.classid, chosen.objsubid)
        = (activity.pid, 'advisory', ${TIMEOUT_CLASS}, 2)) END AS idle_ms) AS terms`

/**
 * Ends the fenced transactions whose lease is over and that have been idle for too long. The limit
 * is the transaction's `idleTimeoutMs`, or else `leaseMs`. It may warn about a transaction that is
 * still open twice `leaseMs` after its lease ended.
 * @param names the leases to check. Default: all leases of the application
 */
export async function endIdleFences(
  database: Database,
  { app, leaseMs }: { readonly app: string; readonly leaseMs: number },
  names?: readonly string[],
): Promise<void> {
  const statement: Statement = (schema) => ({ text: endSql(schema), values: [app, names, leaseMs] })
  const { signal } = new AbortController()
  type Column = 'pid' | 'role' | 'may_end' | 'is_ended' | 'is_overdue'
  for (const row of await database.query<Column>(statement, signal)) {
    if (row.is_ended !== 'f' || row.is_overdue !== 't') continue
    const why =
      row.may_end === 't'
        ? STILL_AT_WORK
        : 'hearsay ends such a transaction itself if it connects as the same role.'
    database.warnOnce(
      `A fenced transaction of the PostgreSQL role ${row.role} keeps a lease that is over. End it with: SELECT pg_terminate_backend(${row.pid}). ${why}`,
    )
  }
}
