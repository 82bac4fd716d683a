import { systemClock } from '@hearsay/memberlist/internal'
import type { Client, QueryConfig, QueryResult } from 'pg'
import type { PooledConnection } from '../database/pool.ts'
import type { CancellableClient, CancelRequests } from './cancel-requests.ts'

// Configures a session that reaches the server without a pooler:
// - A statement timeout. Without it, a dead process's statements would wait for as long as a table
//   is locked.
// - No sequential scans. A plan is made only once, perhaps while its table is still tiny.
//
// A pooler's sessions are shared and must not be changed. A pooler reports a process id of its own
// at login ($1), so the WHERE clause then skips all settings.
const CONFIGURE_OWN_SESSION = `
  SELECT set_config('statement_timeout', '5000', false), set_config('jit', 'off', false),
    set_config('plan_cache_mode', 'force_generic_plan', false),
    set_config('enable_seqscan', 'off', false),
    extract(epoch FROM pg_postmaster_start_time()) AS started
  WHERE pg_backend_pid() = $1`

type Internals = CancellableClient & { unref(): void }

/**
 * What this process's connections have learned about the route to the server: direct, or through a
 * pooler.
 */
export interface Route {
  /**
   * Whether connections reach the server without a pooler. Undefined until a connection has had its
   * first answer.
   */
  isDirect?: boolean
  hasLoggedIn?: boolean
}

export class PostgresConnection implements PooledConnection {
  answeredAt = Number.NEGATIVE_INFINITY
  obstacle: string | undefined
  isClosed = false
  /**
   * The server's start time, which identifies it. Undefined behind a pooler, where any statement
   * may reach another server.
   */
  server: string | undefined
  private readonly client: Internals
  private readonly cancelRequests: CancelRequests
  private readonly route: Route
  private isDirect = false

  constructor(
    client: Client,
    cancelRequests: CancelRequests,
    route: Route,
    lost: (connection: PostgresConnection) => void,
  ) {
    this.client = client as unknown as Internals
    this.cancelRequests = cancelRequests
    this.route = route
    this.client.on('error', () => lost(this))
    this.client.on('notice', ({ routine }) => {
      if (routine === 'SyncRepWaitForLSN') this.obstacle = 'commits wait for a synchronous standby'
    })
  }

  async open(): Promise<void> {
    const { client } = this
    await client.connect()
    client.unref()
    this.route.hasLoggedIn = true
    const values = [client.processID]
    const rows = await this.query<{ started: string }>({ text: CONFIGURE_OWN_SESSION, values })
    this.isDirect = rows.length > 0
    this.route.isDirect = this.isDirect
    this.server = rows.at(0)?.started
  }

  ping(): Promise<unknown> {
    return this.query({ text: 'SELECT' })
  }

  /**
   * Runs a query. On an idle connection it is sent before this returns, which matters when the
   * process is exiting.
   */
  async query<Row>({ name, ...query }: QueryConfig<unknown[]>): Promise<Row[]> {
    // A named prepared statement saves planning time, but exists only in one session. A pooler
    // switches between sessions, so use the name only on a direct connection.
    const result = await this.client.query({ ...query, ...(this.isDirect && name && { name }) })
    this.answeredAt = systemClock.now()
    // pg returns an array of results if the query has several statements.
    return [result as QueryResult | QueryResult[]].flat().flatMap(({ rows }) => rows as Row[])
  }

  /**
   * Asks the server to cancel the running statement, which closing the connection would not do.
   * This works even when the database is at its connection limit. If it resolves with false, the
   * request may still cancel a later statement.
   */
  cancel(signal: AbortSignal): Promise<boolean> {
    return this.cancelRequests.send(this.client, signal)
  }

  /**
   * Closes the client and destroys its socket. pg's `end` alone leaves the socket open if a login
   * failed on our side, for example without a password.
   */
  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    const { client } = this
    client.end().catch(() => undefined)
    client.connection?.stream.destroy()
  }
}
