import { systemClock } from '@hearsay/memberlist/internal'
import type { Connection, ConnectionOptions } from 'mysql2'
import { wrongSettings } from '../database/errors.ts'
import type { SqlConnection } from '../database/sql-database.ts'
import { failureOf } from '../engine.ts'
import { adjustTls, allowTlsToAddress, type Client } from './tls.ts'

export interface Driver {
  createConnection(options: ConnectionOptions): Connection
}

/**
 * Driver options that override the application's settings. Most of them fix the format of queries
 * and results.
 */
const OWN_OPTIONS = {
  multipleStatements: true,
  flags: ['-LOCAL_FILES'],
  // Disable mysql2's timer, which would fail a login whose reply is only waiting behind a blocked
  // event loop.
  connectTimeout: 0,
  charset: 'utf8mb4',
  typeCast: (field: { string(encoding: string): string | null }) => field.string('utf8'),
  rowsAsArray: false,
  nestTables: false,
  namedPlaceholders: false,
  queryFormat: (text: string) => text,
  trace: false,
}

// Short lock timeouts keep a blocked statement from outliving its caller for long. We use READ
// COMMITTED to avoid gap locks, because they would make unrelated names wait for each other.
const CONFIGURE = `
  SET SESSION autocommit = 1, innodb_lock_wait_timeout = 2, lock_wait_timeout = 2,
    sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION', sql_safe_updates = 0;
  SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED`

// This check precedes every query. A demoted primary still answers reads, and accepts writes from a
// privileged user. On a read-only server the subquery returns two rows, which is an error, so the
// following statements do not run. MariaDB ignores the versioned comment.
const CHECK_SERVER = `
  SELECT (SELECT 0 UNION SELECT 1 FROM DUAL WHERE CONCAT(@@read_only) NOT IN ('0', 'OFF')) AS writable,
    CONCAT_WS(' ', @@hostname, @@port, @@server_id /*!80000 , @@server_uuid */) AS server;`
const SEVERAL_ROWS = 'ER_SUBQUERY_NO_1_ROW'

export class MysqlConnection implements SqlConnection<string> {
  answeredAt = Number.NEGATIVE_INFINITY
  isClosed = false
  server: string | undefined
  private client: Client
  private readonly createClient: () => Client
  private readonly isWorthRepeating: (error: unknown) => boolean
  private readonly lost: (connection: MysqlConnection) => void

  constructor(
    driver: Driver,
    options: ConnectionOptions,
    lost: (connection: MysqlConnection) => void,
  ) {
    this.createClient = () => {
      try {
        const client = driver.createConnection({ ...options, ...OWN_OPTIONS }) as Client
        allowTlsToAddress(client)
        // Ignore the error event, because login errors also reach the login's callback.
        return client.on('error', () => undefined)
      } catch (error) {
        throw wrongSettings('MySQL', error)
      }
    }
    this.client = this.createClient()
    this.isWorthRepeating = adjustTls(this.client, options)
    this.lost = lost
  }

  async open(): Promise<void> {
    // Send no statement until the login has finished. mysql2 reports a failed login only once, and
    // we need that error here to decide whether to log in again.
    await this.logIn().catch((error: unknown) => {
      if (this.isClosed || !this.isWorthRepeating(error)) throw error
      this.client.stream.destroy()
      this.client = this.createClient()
      return this.logIn()
    })
    this.client.on('error', () => this.lost(this))
    await this.query(CONFIGURE)
    this.client.stream.unref()
  }

  ping(): Promise<unknown> {
    return this.query('DO 0')
  }

  /**
   * Sends several statements in one round trip, and returns all their rows. On an idle connection
   * they are sent before this returns, which matters when the process is exiting.
   */
  query<Row>(statements: string): Promise<Row[]> {
    return new Promise((resolve, reject) => {
      this.client.query(CHECK_SERVER + statements, (error, results) => {
        if (error) {
          const isReadOnly = failureOf(error).code === SEVERAL_ROWS
          return reject(isReadOnly ? new Error('the server is read-only') : error)
        }
        this.answeredAt = systemClock.now()
        const [[{ server }], ...rest] = results as unknown as [[{ server: string }], ...unknown[]]
        this.server = server
        resolve(rest.filter(Array.isArray).flat() as Row[])
      })
    })
  }

  /**
   * Does not cancel the statement, because behind a proxy a KILL could hit another client. The
   * session's short lock timeouts end a blocked statement instead.
   */
  cancel(): Promise<boolean> {
    return Promise.resolve(true)
  }

  /**
   * Closes the connection. If the server has answered a query on it, we send the quit command
   * first. The server would otherwise count and log an aborted connection.
   */
  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    const { client } = this
    if (this.answeredAt > Number.NEGATIVE_INFINITY) client.end(() => undefined)
    client.stream.destroy()
  }

  private logIn(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.client.connect((error) => (error ? reject(error) : resolve()))
    })
  }
}
