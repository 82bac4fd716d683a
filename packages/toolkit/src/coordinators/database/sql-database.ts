import { systemClock, throwIfAborted } from '@hearsay/memberlist/internal'
import { onceEach } from '../../common/once-each.ts'
import { CircuitBreaker } from '../circuit-breaker.ts'
import { NoAnswerError, withDeadline } from '../deadline.ts'
import { failureOf } from '../engine.ts'
import { CurrentServer } from './current-server.ts'
import { type Explainer, explained } from './errors.ts'
import { type ConnectionSource, Pool, type PooledConnection } from './pool.ts'

export interface SqlConnection<Query> extends PooledConnection {
  query<Row>(query: Query): Promise<Row[]>
}

export type Send<Query> = <Row>(query: Query) => Promise<Row[]>

/**
 * A result row. All values except NULL are strings, however the application has configured its
 * driver's type parsers.
 */
export type Row<Column extends string> = Readonly<Record<Column, string>>

export interface Prepared {
  /** The quoted schema or database that has the tables. */
  readonly schema: string
  readonly warnings: readonly string[]
}

/** The behaviour that differs between SQL databases, apart from their statements. */
export interface Dialect<Query> extends Explainer, ConnectionSource<SqlConnection<Query>> {
  /** The error codes that mean that a statement had no effect, and can be retried. */
  readonly conflicts: readonly string[]
  readonly missingTable: string
  /**
   * Returns the likeliest reason why the server does not answer, as a sentence without its full
   * stop.
   */
  suspect?(): string | undefined
  /** Finds the tables, or creates them. */
  prepare(send: Send<Query>): Promise<Prepared>
}

const MAX_ATTEMPTS = 5

/**
 * Runs statements on hearsay's own connections. No transaction spans more than one round trip. So
 * the statements work through poolers, and a frozen process holds no locks.
 */
export class SqlDatabase<Query> {
  readonly server = new CurrentServer()
  readonly warnOnce: (text: string) => void
  private readonly warn: (text: string) => void
  private readonly breaker: CircuitBreaker
  /**
   * Returns the pool. The closure hides it from `inspect` and error reporters, because its clients
   * hold the password.
   */
  private readonly pool: () => Pool<SqlConnection<Query>>
  private readonly dialect: Dialect<Query>
  private schema: string | undefined

  constructor(dialect: Dialect<Query>, warn: (text: string) => void) {
    this.warn = warn
    this.warnOnce = onceEach(warn)
    const pool = new Pool(dialect, this.server, this.warnOnce)
    this.pool = () => pool
    this.dialect = dialect
    this.breaker = new CircuitBreaker({
      clock: systemClock,
      explain: (error) => explained(dialect, this.withCause(error)),
      isHarmless: (error) => dialect.harmless.includes(failureOf(error).code),
      warn,
    })
  }

  /**
   * Runs a statement on a pooled connection, and returns its rows.
   * @param statement builds the query just before it is sent
   * @param isUrgent true for calls such as renewals, which must not wait behind a burst of claims
   */
  query<Column extends string>(
    statement: (schema: string) => Query,
    signal: AbortSignal,
    isUrgent = false,
  ): Promise<Row<Column>[]> {
    const send = (limited: AbortSignal): Promise<Row<Column>[]> =>
      this.pool().run((connection) => this.send(connection, statement, limited), limited, isUrgent)
    return this.breaker.run(() => withDeadline(signal, send), signal, isUrgent)
  }

  /** Opens a spare connection for upcoming renewals. */
  expectRenewals(): void {
    this.pool().keepSpare()
  }

  close(): Promise<void> {
    return this.pool().close()
  }

  private async send(
    connection: SqlConnection<Query>,
    statement: (schema: string) => Query,
    signal: AbortSignal,
  ): Promise<Row<string>[]> {
    const { dialect } = this
    const send: Send<Query> = (query) => {
      throwIfAborted(signal)
      return connection.query(query)
    }
    if (this.schema === undefined) {
      const { schema, warnings } = await dialect.prepare(send)
      this.schema = schema
      for (const text of warnings) this.warnOnce(text)
    }
    const { schema } = this
    for (let attempt = 1; ; attempt++) {
      try {
        return await send(statement(schema))
      } catch (error) {
        const { code } = failureOf(error)
        if (code === dialect.missingTable) this.noteDropped()
        if (attempt === MAX_ATTEMPTS || !dialect.conflicts.includes(code)) throw error
      } finally {
        const { obstacle } = connection
        if (obstacle !== undefined) this.warnOnce(`${dialect.name} is unavailable: ${obstacle}.`)
      }
    }
  }

  /** Warns that hearsay's tables were dropped, and makes the next statement create them again. */
  private noteDropped(): void {
    if (this.schema === undefined) return
    this.warn(
      `hearsay's tables in ${this.schema} were dropped, so jobs that were claimed can run again. If drizzle-kit or Prisma did that, tell it to ignore the tables hearsay_*: see "Schema tools" in the guide to coordinators.`,
    )
    this.schema = undefined
  }

  private withCause(error: unknown): unknown {
    if (error instanceof NoAnswerError) return this.explainTimeout(error)
    // pgbouncer reports this error if a statement has waited too long for a server connection.
    // Explain it like a timeout.
    const { text } = failureOf(error)
    return text === 'query_wait_timeout' ? this.explainTimeout(new Error(text)) : error
  }

  private explainTimeout({ message }: Error): Error {
    const { obstacle, refusal } = this.pool()
    if (obstacle !== undefined) return new Error(`${message}, because ${obstacle}`)
    const isRefused = refusal !== undefined && !(refusal.error instanceof NoAnswerError)
    const text = isRefused
      ? `${message}, and opening another connection failed: ${failureOf(refusal.error).text}`
      : `${message}; check the network, locks on hearsay's tables, and any standby`
    const suspect = this.dialect.suspect?.()
    if (suspect === undefined) return new Error(text)
    return new Error(`${isRefused ? text : message}. ${suspect}`)
  }
}
