import { calls } from '../../common/calls.generated.ts'
import { checkTiming } from '../../common/checks.ts'
import type { Grant } from '../../leases/store/lease-store.ts'
import { fenceNeeds, idleTimeoutOf, leaseLost, Resources } from '../database/fence.ts'
import {
  ask,
  codesOf,
  type LibraryTransaction,
  outermostOf,
  sessionOf,
} from '../database/libraries.ts'
import { watchers } from './heartbeats.ts'
import { markSql, mayEndSql, maySeeSql } from './idle-fences.ts'
import { confineToTransaction, postgresJsOf, UNCONFINED } from './postgres-js.ts'
import { RECORD_NAME } from './record.ts'

/** A connection with an open transaction, such as a `pg.Client` after BEGIN. */
export interface Transaction {
  query(text: string, values?: string[]): Promise<{ rows: unknown[] }>
}

export interface FenceOptions {
  /**
   * Makes PostgreSQL close the connection if the transaction is idle for this long, even while the
   * lease is held. With 0, the connection is never closed. Default: the connection stays open while
   * the process runs, and is closed within 1.5 times `leaseMs` after the process has frozen. It is
   * also closed if the transaction stays unused for 8 times `leaseMs` after the lease was released.
   * The manual's page on fencing has the exceptions, such as a lost lease or a session with its own
   * timeout.
   */
  readonly idleTimeoutMs?: number | undefined
}

interface LeaseRow {
  readonly schema: string
  readonly app: string
  readonly name: string
  readonly leaseMs: number
  /** The role of hearsay's own connections. */
  readonly role: string
  /**
   * The id of the holder's `Heartbeats`. `fence` registers the transaction there, so that it does
   * not time out.
   */
  readonly watcher: string
}

const IDENTIFIER = /^(?:[\w$]+|"(?:[^"]|"")+")$/
const SERIALIZATION_FAILURE = '40001'
const IDLE_TIMEOUT = "'idle_in_transaction_session_timeout'"
/** The current transaction's id, in the 32-bit form that `pg_stat_activity` shows. */
const TRANSACTION_ID = 'mod(txid_current(), 4294967296)'
const OWN_TIMEOUT_MS = `round(1000 * extract(epoch FROM CAST(current_setting(${IDLE_TIMEOUT}) AS interval)))`
/**
 * The idle timeout of a fenced transaction that gets heartbeats, as a multiple of `leaseMs`. It is
 * long enough for a heartbeat to arrive even if the process keeps blocking its event loop for 40 %
 * of `leaseMs` at a time.
 */
const BACKSTOP = 1.5
const OPEN_TRANSACTION =
  "an open transaction: pass your library's transaction, or the client after BEGIN, and not a pool or a client that gives each call a transaction of its own"
const ROLE_CHANGE = 'If the transaction runs SET LOCAL ROLE, call fence() before the role changes'
const VISIBLE_ROW = `to lock the lease's row, but row-level security on hearsay_leases keeps this role from it. ${ROLE_CHANGE}. Otherwise disable row-level security for that table, or give the role a policy for SELECT and UPDATE`

/** Maps a PostgreSQL error code to the requirement of `fence` that the caller did not meet. */
const needs: Readonly<Record<string, string | undefined>> = {
  '42P01': "a connection to the coordinator's database",
  '42501': `a role with SELECT and UPDATE on hearsay_leases. ${ROLE_CHANGE}. Do not grant them to a public role such as \`authenticated\`, because the next start revokes them`,
}

// The schema is inserted into SQL. Validate it, because the lease may have been received from
// another process.
export const resources = new Resources<LeaseRow>('postgres:', 'PostgreSQL', ({ schema }) =>
  IDENTIFIER.test(schema),
)

/**
 * Makes sure that nobody else gets the lease until the transaction ends. Call it first in the
 * transaction, and roll back if it rejects.
 * @param client A `pg` client after BEGIN, or the transaction of Prisma, Drizzle, Kysely, Knex, TypeORM,
 * Sequelize or postgres.js
 * @throws HearsayError ERR_LEASE_LOST if the lease is over, ERR_CONFIG
 */
export async function fence(
  client: Transaction | LibraryTransaction,
  lease: Grant,
  options: FenceOptions = {},
): Promise<void> {
  options ??= {}
  checkTiming('fence()', options)
  calls.check('fence', arguments)
  const session = sessionOf(client)
  const row = resources.rowOf(lease)
  const { idleTimeoutMs } = options
  const watcher = watchers.get(row.watcher)
  const table = `${withoutPlaceholders(row.schema)}.hearsay_leases`
  try {
    const first = await ask(session, TRANSACTION_ID, OWN_TIMEOUT_MS)
    const [id, ownMs] = [first.values[0], Number(first.values[1])]
    const postgresJs = postgresJsOf(first.result)
    const isConfined = postgresJs !== '3' || (await confineToTransaction(client))
    const timeout =
      idleTimeoutMs === undefined
        ? defaultTimeoutSql(row, ownMs, watcher !== undefined)
        : `'${idleTimeoutOf(idleTimeoutMs, row.leaseMs)}'`
    // FOR KEY SHARE blocks a new holder, but not this holder's renewals.
    const lockRow = `(SELECT concat_ws(' ', 'held', ${maySeeSql(literal(row.role))},
        ${markSql(idleTimeoutMs === undefined ? undefined : timeout)},
        set_config(${IDLE_TIMEOUT}, ${timeout}, true))
      FROM ${table} AS lease
      WHERE app = ${literal(row.app)} AND name = ${literal(row.name)} AND ${isHeldSql(lease)}
      FOR KEY SHARE OF lease)`
    const [laterId, state, isVisible] = (await ask(session, TRANSACTION_ID, lockRow)).values
    // If the two statements ran in different transactions, the row lock has already been released.
    if (laterId !== id) throw fenceNeeds(OPEN_TRANSACTION)
    if (state === 'held') {
      if (!isConfined) watcher?.warn(UNCONFINED)
      const outer = sessionOf(outermostOf(client))
      const fenced = { session: outer, ownMs, canQueue: postgresJs === undefined }
      if (idleTimeoutMs !== undefined || isVisible !== 't') watcher?.forget(id)
      else watcher?.add(id, row.name, BigInt(lease.token), fenced)
      return
    }
    const [isHidden] = (await ask(session, isHiddenSql(table, row, lease))).values
    if (isHidden === 't') throw fenceNeeds(VISIBLE_ROW)
  } catch (error) {
    const codes = codesOf(error)
    const need = codes.map((code) => needs[code]).find(Boolean)
    if (need !== undefined) throw fenceNeeds(need, error)
    // Under REPEATABLE READ, a serialization failure means that the lease has a new holder.
    if (!codes.includes(SERIALIZATION_FAILURE)) throw error
  }
  throw leaseLost(row.name)
}

function isHeldSql({ token }: Grant): string {
  return `token = ${BigInt(token)} AND holder IS NOT NULL AND expires_at > clock_timestamp()`
}

/**
 * Builds SQL that tests whether row-level security kept `fence` from locking the lease's row. If we
 * cannot see that row, it may be hidden, or it may have expired and been deleted. To tell these
 * cases apart, we try to lock the row that identifies the store, which is never deleted.
 */
function isHiddenSql(table: string, { schema, app, name }: LeaseRow, lease: Grant): string {
  const rowNamed = `SELECT FROM ${table} WHERE app = ${literal(app)} AND name =`
  return `row_security_active(${literal(`${schema}.hearsay_leases`)})
    AND NOT EXISTS (${rowNamed} ${literal(name)} AND NOT (${isHeldSql(lease)}))
    AND NOT EXISTS (${rowNamed} ${RECORD_NAME} FOR KEY SHARE)`
}

/**
 * Builds SQL for the default idle timeout of a fenced transaction. The timeout ends the transaction
 * if its process freezes.
 *
 * With heartbeats, the timeout is `BACKSTOP` times `leaseMs`. Without them we add none, because it
 * would also hit a healthy process. Other processes then end a frozen transaction. In both cases we
 * keep the session's own timeout if it is shorter, but raise it to at least `leaseMs`.
 *
 * Other processes cannot end the transaction if hearsay's role lacks the privileges. The next holder
 * then has to wait for the timeout, so we set it to `leaseMs`.
 */
function defaultTimeoutSql(
  { leaseMs, role }: LeaseRow,
  ownMs: number,
  hasHeartbeats: boolean,
): string {
  const limitMs = Math.min(ownMs || Infinity, hasHeartbeats ? BACKSTOP * leaseMs : Infinity)
  const usualMs = limitMs === Infinity ? 0 : Math.ceil(Math.max(limitMs, leaseMs))
  return `CASE WHEN ${mayEndSql(literal(role), 'session_user')}
    THEN '${usualMs}' ELSE '${leaseMs}' END`
}

/**
 * Quotes text as an SQL string literal. Punctuation is escaped, so that no library mistakes a `?`
 * or `$1` for a placeholder. The result does not depend on session settings.
 */
function literal(text: string): string {
  const escaped = (each: string): string =>
    `\\U${(each.codePointAt(0) ?? 0).toString(16).padStart(8, '0')}`
  return `E'${String(text).replace(/[^\w -]/gu, (each) => (each.charCodeAt(0) > 0x7f ? each : escaped(each)))}'`
}

/** Escapes question marks in a schema's name, because Knex treats each one as a parameter. */
function withoutPlaceholders(schema: string): string {
  if (!schema.includes('?')) return schema
  return `U&${schema.replaceAll('\\', '\\\\').replaceAll('?', '\\003f')}`
}
