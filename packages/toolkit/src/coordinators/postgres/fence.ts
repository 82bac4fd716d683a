import { checkOptionsOf } from '../../common/checks.ts'
import { HearsayError } from '../../common/errors.ts'
import type { Grant } from '../../leases/lease-store.ts'
import { failureOf } from '../engine.ts'

/** A connection with an open transaction, such as a `pg.Client` after BEGIN. */
export interface Transaction {
  query(text: string, values?: string[]): Promise<{ rows: unknown[] }>
}

export interface FenceOptions {
  /**
   * PostgreSQL closes the connection if the transaction is idle for this long, because a frozen
   * process would otherwise keep the lock forever. 0 means never. Default: the length of a lease.
   */
  readonly idleTimeoutMs?: number | undefined
}

interface LeaseRow {
  readonly schema: string
  readonly app: string
  readonly name: string
  readonly leaseMs: number
}

const PREFIX = 'postgres:'
const IDENTIFIER = /^(?:[\w$]+|"(?:[^"]|"")+")$/
const SERIALIZATION_FAILURE = '40001'
const LONGEST_TIMEOUT_MS = 2 ** 31 - 1

/** What the caller got wrong, by PostgreSQL's error code. */
const needs: Readonly<Record<string, string | undefined>> = {
  '25P01': 'an open transaction: call it after BEGIN, with that client and not a pool',
  '42P01': "a connection to the coordinator's database",
  '42501': 'a role with SELECT and UPDATE on hearsay_leases',
}

export function resourceOf(row: LeaseRow): string {
  return PREFIX + JSON.stringify(row)
}

/**
 * Makes sure that nobody else gets the lease until the transaction ends. Call it right after BEGIN,
 * and roll back if it rejects.
 * @throws HearsayError ERR_LEASE_LOST if the lease is over, ERR_CONFIG
 */
export async function fence(
  client: Transaction,
  lease: Grant,
  options: FenceOptions = {},
): Promise<void> {
  checkOptionsOf('fence()', options, 'idleTimeoutMs')
  const { schema, app, name, leaseMs } = rowOf(lease)
  const idleMs = Math.min(Math.ceil(options.idleTimeoutMs ?? leaseMs), LONGEST_TIMEOUT_MS)
  try {
    // This fails outside a transaction, where the row lock would protect nothing.
    await client.query(`LOCK TABLE ${schema}.hearsay_leases IN ACCESS SHARE MODE`)
    // FOR KEY SHARE keeps out a new holder, and lets this holder's renewals pass.
    const { rows } = await client.query(
      `SELECT set_config('idle_in_transaction_session_timeout', $4, true)
      FROM ${schema}.hearsay_leases
      WHERE app = $1 AND name = $2 AND token = $3::text::bigint
        AND holder IS NOT NULL AND expires_at > clock_timestamp()
      FOR KEY SHARE`,
      [app, name, String(lease.token), String(idleMs)],
    )
    if (rows.length > 0) return
  } catch (error) {
    const { code } = failureOf(error)
    const need = needs[code]
    if (need !== undefined) throw new HearsayError('ERR_CONFIG', `fence() needs ${need}.`, error)
    // Under REPEATABLE READ, this is how a change of holder shows.
    if (code !== SERIALIZATION_FAILURE) throw error
  }
  throw new HearsayError(
    'ERR_LEASE_LOST',
    `The lease "${name}" is over, and another process may have it. Roll the transaction back.`,
  )
}

function rowOf(lease: Grant | undefined): LeaseRow {
  if (lease?.resource?.startsWith(PREFIX)) {
    const row = JSON.parse(lease.resource.slice(PREFIX.length)) as LeaseRow
    // A lease can be passed on in a message, and its schema becomes part of a statement.
    if (IDENTIFIER.test(row.schema)) return row
  }
  throw new HearsayError(
    'ERR_CONFIG',
    'fence() needs the lease of a lock or singleton, from a cluster whose coordinator is PostgreSQL.',
  )
}
