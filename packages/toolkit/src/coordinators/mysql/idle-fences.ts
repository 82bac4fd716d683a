import { STILL_AT_WORK } from '../database/idle-fences.ts'
import { after, bytes, type Database, NOW } from './database.ts'

/**
 * The clause for a shared lock. MySQL executes only the first of these comments, and MariaDB only
 * the second.
 */
const SHARED = '/*!80000 FOR SHARE */ /*M! LOCK IN SHARE MODE */'
/**
 * Matches a session that is idle, or whose client does not read its result. MySQL and MariaDB have
 * different names for the latter state.
 */
const WAITS_FOR_CLIENT =
  "(process.command = 'Sleep' OR process.state IN ('Sending to client', 'Writing to net'))"

/**
 * Tests whether the transaction that called `fence` is still open. An open transaction keeps its
 * row in hearsay_fences locked, so a read with SKIP LOCKED finds nothing.
 */
export const IS_OPEN = `(SELECT 1 FROM hearsay_fences AS ended
  WHERE ended.id = fence.id AND ended.connection_id = fence.connection_id
  ${SHARED} SKIP LOCKED) IS NULL`

// Finds the open transactions that called `fence` for a lease that has since ended. A database user
// sees other users' connections only with the PROCESS privilege.
const findSql = (which: string, leaseMs: number): string => `
  SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED;
  SELECT fence.connection_id, lease.expires_at < ${after(-2 * leaseMs)} AS is_overdue,
    fence.idle_s > 0 AND IF(process.id IS NULL, fence.expires_at < ${NOW},
      ${WAITS_FOR_CLIENT} AND process.time >= fence.idle_s) AS is_idle
  FROM hearsay_leases AS lease
  STRAIGHT_JOIN hearsay_fences AS fence ON fence.id = lease.id
  LEFT JOIN information_schema.processlist AS process ON process.id = fence.connection_id
  WHERE lease.part = 'lease' AND ${which} AND (lease.holder IS NULL OR lease.expires_at <= ${NOW})
    AND ${IS_OPEN}`

/**
 * Closes the connections of idle fenced transactions whose lease is over. MySQL has no timeout for
 * a single idle transaction, so a frozen or vanished holder would otherwise block its lease and its
 * rows for hours.
 * @param ids the leases to check. Default: all expired leases of the application
 */
export async function endIdleFences(
  database: Database,
  { app, leaseMs }: { readonly app: string; readonly leaseMs: number },
  ids?: readonly string[],
): Promise<void> {
  const { signal } = new AbortController()
  const which = ids
    ? `lease.id IN (${ids.map((id) => `x'${id}'`).join()})`
    : `lease.app = ${bytes(app)} AND lease.holder IS NOT NULL`
  type Column = 'connection_id' | 'is_overdue' | 'is_idle'
  for (const row of await database.query<Column>(() => findSql(which, leaseMs), signal)) {
    const kill = `KILL ${BigInt(row.connection_id)}`
    const report = (user: string, why: string): void =>
      database.warnOnce(
        `A fenced transaction of ${user} keeps a lease that is over. End it with: ${kill}. ${why}`,
      )
    if (row.is_idle !== '1') {
      if (row.is_overdue === '1') report('MySQL', STILL_AT_WORK)
      continue
    }
    await database
      .query(() => kill, signal)
      .catch((error: unknown) => {
        if (!/not owner/.test(String(error))) return
        report(
          'another MySQL user',
          'hearsay ends such a transaction itself if it connects as the same user.',
        )
      })
  }
}
