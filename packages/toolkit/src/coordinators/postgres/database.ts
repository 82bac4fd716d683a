import type { Pool, PoolClient, PoolConfig, QueryConfig } from 'pg'
import { HearsayError } from '../../common/errors.ts'
import type { CoordinatorContext } from '../../leases/coordinator.ts'
import { failureOf, isCertificateError, SetupError, withDeadline } from '../engine.ts'
import { closingClient, type Driver } from './driver.ts'
import { prepareTables } from './schema.ts'

/** Builds a statement at the moment when it is sent, for the schema that has the tables. */
export type Statement = (schema: string) => QueryConfig<unknown[]>
/** All values are text, whatever type parsers the application has given to pg. */
type Row<Column extends string> = Readonly<Record<Column, string>>

const UNDEFINED_TABLE = '42P01'
/** Serialization failure and deadlock: the statement had no effect, and can be sent again. */
const CONFLICTS = ['40001', '40P01']
const MAX_ATTEMPTS = 5

// Without a timeout, abandoned statements would pile up on the server while a table is locked.
// Plans are made once, perhaps while a table is still tiny, so they are told to use its index.
// A pooler announces a process id of its own, and its shared sessions must stay as they are.
const CONFIGURE_OWN_SESSION = `
  SELECT set_config('statement_timeout', '5000', false), set_config('jit', 'off', false),
    set_config('plan_cache_mode', 'force_generic_plan', false),
    set_config('enable_seqscan', 'off', false)
  WHERE pg_backend_pid() = $1`

/** hearsay's own connections. Each statement is a transaction, as poolers need it. */
export class Database {
  /** A closure hides them from `inspect` and error reporters: a pool holds the URL and its password. */
  private readonly pools: () => Readonly<Record<'general' | 'renewals', Pool>>
  private readonly context: CoordinatorContext
  private readonly isDirect = new WeakMap<PoolClient, boolean>()
  private schema: string | undefined

  constructor(driver: Driver, config: PoolConfig, context: CoordinatorContext) {
    const pool = (max: number): Pool =>
      new driver.Pool({
        application_name: 'hearsay',
        ...config,
        Client: closingClient(driver),
        min: 0,
        max,
        connectionTimeoutMillis: 10_000,
        idleTimeoutMillis: 30_000,
        allowExitOnIdle: true,
        types: { getTypeParser: () => String },
      })
        // A broken connection fails its statement, and the next statement opens a new one.
        .on('error', () => undefined)
        .on('connect', (client) => client.on('error', () => undefined))
    // Renewals must not wait behind a burst of claims.
    const pools = { general: pool(3), renewals: pool(1) }
    this.pools = () => pools
    this.context = context
  }

  async query<Column extends string>(
    statement: Statement,
    signal: AbortSignal,
    pool: 'general' | 'renewals' = 'general',
  ): Promise<Row<Column>[]> {
    try {
      return await withDeadline(signal, (limited) =>
        this.run(this.pools()[pool], statement, limited),
      )
    } catch (error) {
      if (failureOf(error).code === UNDEFINED_TABLE) this.schema = undefined
      throw explained(error)
    }
  }

  close(): Promise<void> {
    // Leaving does not wait for a database that is away.
    for (const pool of Object.values(this.pools())) pool.end().catch(() => undefined)
    return Promise.resolve()
  }

  private async run(pool: Pool, statement: Statement, signal: AbortSignal): Promise<Row<string>[]> {
    const client = await pool.connect()
    if (signal.aborted) {
      // The connection is kept, so that a slow lookup or handshake serves the next attempt.
      client.release()
      return []
    }
    const discard = (): void => client.release(true)
    signal.addEventListener('abort', discard)
    let hasFailed = true
    try {
      const rows = await this.send(client, statement)
      hasFailed = false
      return rows
    } finally {
      signal.removeEventListener('abort', discard)
      // After a failure the connection may lead to a server that has become a standby.
      if (!signal.aborted) client.release(hasFailed)
    }
  }

  private async send(client: PoolClient, statement: Statement): Promise<Row<string>[]> {
    if (!this.isDirect.has(client)) {
      const { processID } = client as { processID?: number }
      const { rows } = await client.query(CONFIGURE_OWN_SESSION, [processID])
      this.isDirect.set(client, rows.length > 0)
    }
    const schema = this.schema ?? (await this.prepare(client))
    for (let attempt = 1; ; attempt++) {
      const query = statement(schema)
      // A named statement is planned once, but does not survive a pooler's change of session.
      if (this.isDirect.get(client) !== true) delete query.name
      try {
        return (await client.query<Row<string>>(query)).rows
      } catch (error) {
        if (attempt === MAX_ATTEMPTS || !CONFLICTS.includes(failureOf(error).code)) throw error
      }
    }
  }

  private async prepare(client: PoolClient): Promise<string> {
    const { schema, isDurable } = await prepareTables(client)
    if (!isDurable && this.schema === undefined) {
      this.context.warn(
        "PostgreSQL has synchronous_commit off, so after a crash it can grant a claim or lock twice. Turn it on for hearsay's role.",
      )
    }
    this.schema = schema
    return schema
  }
}

/** The driver's error is not kept as the cause, because it can hold the URL. */
function explained(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error
  const { code, text } = failureOf(error)
  const isWrongSetup =
    // These are a refused login, an unknown database and a missing privilege.
    /^(?:28...|3D000|42501)$/.test(code) ||
    isCertificateError(code) ||
    // pg and pgbouncer have no codes of their own for these.
    /SASL|authentication failed|no such (?:user|database)|support SSL|SSL required|unsupported startup/.test(
      text,
    )
  return isWrongSetup
    ? new SetupError(`PostgreSQL cannot be used with these settings: ${text}.`)
    : new HearsayError('ERR_COORDINATOR', `PostgreSQL is unavailable: ${text}.`)
}
