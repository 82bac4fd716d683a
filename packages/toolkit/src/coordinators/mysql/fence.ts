import { calls } from '../../common/calls.generated.ts'
import { checkTiming } from '../../common/checks.ts'
import type { Grant } from '../../leases/store/lease-store.ts'
import {
  fenceNeeds,
  idleTimeoutOf,
  leaseLost,
  localWatchers,
  Resources,
} from '../database/fence.ts'
import {
  ask,
  codesOf,
  type LibraryTransaction,
  type Session,
  sessionOf,
} from '../database/libraries.ts'
import { after, type Database, microsecondsOf, NOW } from './database.ts'
import { IS_OPEN } from './idle-fences.ts'

export const watchers = /* @__PURE__ */ localWatchers<Database>('mysql')

/** A connection of `mysql2/promise` with an open transaction. */
export interface Transaction {
  query(text: string): Promise<[unknown, ...unknown[]]>
}

export interface FenceOptions {
  /**
   * Once the lease has ended, another process closes the connection if the transaction has been
   * idle for this long, rounded up to whole seconds. 0 means never. Default: the lease duration.
   */
  readonly idleTimeoutMs?: number | undefined
}

interface LeaseRow {
  readonly schema: string
  readonly id: string
  readonly name: string
  readonly leaseMs: number
  /**
   * The key under which `watchers` stores the lease holder's connection pool. `fence` may need that
   * pool to check that the application's transaction is open.
   */
  readonly watcher: string
}

const IN_TRANSACTION = 1
const OPEN_TRANSACTION =
  "an open transaction: pass your library's transaction, or the connection after beginTransaction, and not a pool or a client that gives each call a transaction of its own"
const UNPREPARED =
  'a client that does not prepare every statement, or one without hooks, when the lease comes from another process or thread: MySQL cannot prepare the SAVEPOINT that confirms the transaction'
const ER_CHECKREAD = '1020'
const ER_TABLEACCESS_DENIED = '1142'
const ER_NO_SUCH_TABLE = '1146'
const ER_UNSUPPORTED_PS = '1295'
const ER_NO_SUCH_SAVEPOINT = '1305'

/** Maps the server's error number to the requirement of `fence` that the caller did not meet. */
const needs: Readonly<Record<string, string | undefined>> = {
  [ER_UNSUPPORTED_PS]: UNPREPARED,
  [ER_NO_SUCH_SAVEPOINT]: OPEN_TRANSACTION,
  [ER_NO_SUCH_TABLE]: "a connection to the coordinator's server",
  [ER_TABLEACCESS_DENIED]:
    'a user with SELECT on hearsay_leases, and with INSERT and UPDATE on hearsay_fences',
}

// The schema and id are inserted into SQL. Validate them, because the lease may have been received
// from another process.
export const resources = new Resources<LeaseRow>(
  'mysql:',
  'MySQL',
  ({ schema, id }) => /^`(?:[^`]|``)+`$/.test(schema) && /^[0-9a-f]{64}$/.test(id),
)

/**
 * Makes sure that nobody else gets the lease until the transaction ends. Call it first in the
 * transaction, and roll back if it rejects.
 * @param connection A connection of mysql2 after `beginTransaction`, or the transaction of Prisma,
 * Drizzle, Kysely, Knex, TypeORM or Sequelize
 * @throws HearsayError ERR_LEASE_LOST if the lease is over, ERR_CONFIG
 */
export async function fence(
  connection: Transaction | LibraryTransaction,
  lease: Grant,
  options: FenceOptions = {},
): Promise<void> {
  options ??= {}
  checkTiming('fence()', options)
  calls.check('fence', arguments)
  const { schema, id, name, leaseMs, watcher } = resources.rowOf(lease)
  const idleS = Math.ceil(idleTimeoutOf(options.idleTimeoutMs, leaseMs) / 1_000)
  const session = sessionOf(connection)
  const found = (part: string, rest: string): string => `COALESCE((
    SELECT '${part}' FROM ${schema}.hearsay_leases
    WHERE part = '${part}' AND id = x'${id}' AND token = ${BigInt(lease.token)} ${rest}), 'none')`
  try {
    // This row tells processes that wait for the lease which connection is blocking it.
    const terms = `idle_s = ${idleS}, expires_at = ${after(idleS * 1_000)}`
    const result = await session.send(`INSERT INTO ${schema}.hearsay_fences
      SET id = x'${id}', connection_id = CONNECTION_ID(), ${terms} ON DUPLICATE KEY UPDATE ${terms}`)
    // The locking read of the guard row sees the latest holder even in an old snapshot. The lease
    // row is read without a lock, so that renewals are not blocked.
    const { values } = await ask(
      session,
      'ROW_COUNT()',
      found('guard', 'LOCK IN SHARE MODE'),
      found('lease', `AND holder IS NOT NULL AND expires_at > ${NOW}`),
      'CONNECTION_ID()',
      microsecondsOf(NOW),
    )
    const [inserted, guard, held, connectionId, readAt] = values
    await checkTransaction(session, result, Number(inserted) > 0).catch(async (error: unknown) => {
      const database = watchers.get(watcher)
      if (database === undefined || !codesOf(error).includes(ER_UNSUPPORTED_PS)) throw error
      await checkFromOutside(database, id, BigInt(connectionId), BigInt(readAt))
    })
    if (guard === 'guard' && held === 'lease') return
  } catch (error) {
    const codes = codesOf(error)
    const need = codes.map((code) => needs[code]).find(Boolean)
    if (need !== undefined) throw fenceNeeds(need, error)
    // With MariaDB's innodb_snapshot_isolation, this error means that the lease has a new holder.
    if (!codes.includes(ER_CHECKREAD)) throw error
  }
  throw leaseLost(name)
}

/**
 * Throws unless the fence's statements ran in one open transaction. Otherwise the row lock has
 * already been released.
 * @param isUnbroken true if the server ran nothing between the statements, and therefore no COMMIT
 */
async function checkTransaction(
  session: Session,
  result: unknown,
  isUnbroken: boolean,
): Promise<void> {
  const { serverStatus } = Object([result].flat()[0]) as { serverStatus?: number }
  const isOpen =
    serverStatus === undefined ? session.isTransaction : (serverStatus & IN_TRANSACTION) !== 0
  if (isOpen === false) throw fenceNeeds(OPEN_TRANSACTION)
  if (isOpen && isUnbroken) return
  // Test for an open transaction with a savepoint, which lasts only as long as its transaction.
  // This fails if the library uses prepared statements, because MySQL cannot prepare a SAVEPOINT.
  await session.send('SAVEPOINT hearsay_fence')
  await session.send('RELEASE SAVEPOINT hearsay_fence')
}

/**
 * Checks that `fence` was called in an open transaction. The check runs on one of hearsay's own
 * connections.
 *
 * `fence` has written a row to hearsay_fences, and has then read the lease at `readAt`. A commit
 * would have unlocked that row. So if the row is still locked, and was not rewritten after
 * `readAt`, both statements ran in a transaction that is still open.
 */
async function checkFromOutside(
  database: Database,
  id: string,
  connectionId: bigint,
  readAt: bigint,
): Promise<void> {
  const statement = `SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED;
    SELECT 1 FROM hearsay_fences AS fence
    WHERE id = x'${id}' AND connection_id = ${connectionId} AND ${IS_OPEN}
      AND ${microsecondsOf('expires_at - INTERVAL idle_s SECOND')} <= ${readAt}`
  const rows = await database.query(() => statement, new AbortController().signal)
  if (rows.length === 0) throw fenceNeeds(OPEN_TRANSACTION)
}
