import type { Client, QueryConfig } from 'pg'
import { HearsayError } from '../../common/errors.ts'
import { NoAnswerError, withDeadline } from '../deadline.ts'
import { failureOf, isCertificateError, SetupError } from '../engine.ts'
import type { Connection } from './connection.ts'
import { Pool } from './pool.ts'
import { prepareTables, type SchemaChoice } from './schema.ts'

/** Builds a statement at the moment when it is sent, for the schema that has the tables. */
export type Statement = (schema: string) => QueryConfig<unknown[]>
/** All values are text, whatever type parsers the application has given to pg. */
type Row<Column extends string> = Readonly<Record<Column, string>>

const UNDEFINED_TABLE = '42P01'
/** Serialization failure and deadlock: the statement had no effect, and can be sent again. */
const CONFLICTS = ['40001', '40P01']
const MAX_ATTEMPTS = 5

/** hearsay's own connections. Each statement is a transaction, as poolers need it. */
export class Database {
  /** A closure hides it from `inspect` and error reporters: a client holds the password. */
  private readonly pool: () => Pool
  private readonly choice: SchemaChoice
  private readonly warn: (text: string) => void
  private readonly warned = new Set<string>()
  private schema: string | undefined

  constructor(createClient: () => Client, choice: SchemaChoice, warn: (text: string) => void) {
    const pool = new Pool(createClient)
    this.pool = () => pool
    this.choice = choice
    this.warn = warn
  }

  /** @param isUrgent renewals must not wait behind a burst of claims */
  async query<Column extends string>(
    statement: Statement,
    signal: AbortSignal,
    isUrgent = false,
  ): Promise<Row<Column>[]> {
    try {
      return await withDeadline(signal, (limited) =>
        this.pool().run(
          (connection) => this.send(connection, statement, limited),
          limited,
          isUrgent,
        ),
      )
    } catch (error) {
      if (failureOf(error).code === UNDEFINED_TABLE) this.schema = undefined
      throw explained(error instanceof NoAnswerError ? this.silence(error) : error)
    }
  }

  /** Gets ready for the renewals that follow. */
  expectRenewals(): void {
    this.pool().keepSpare()
  }

  close(): Promise<void> {
    return this.pool().close()
  }

  private async send(
    connection: Connection,
    statement: Statement,
    signal: AbortSignal,
  ): Promise<Row<string>[]> {
    const send = <Result>(query: QueryConfig<unknown[]>): Promise<Result[]> => {
      signal.throwIfAborted()
      return connection.query(query)
    }
    if (this.schema === undefined) {
      const { schema, warnings } = await prepareTables(send, this.choice)
      this.schema = schema
      for (const text of warnings) this.warnOnce(text)
    }
    const { schema } = this
    for (let attempt = 1; ; attempt++) {
      try {
        return await send(statement(schema))
      } catch (error) {
        if (attempt === MAX_ATTEMPTS || !CONFLICTS.includes(failureOf(error).code)) throw error
      } finally {
        if (connection.hasAwaitedStandby) this.warnOnce(`PostgreSQL is unavailable: ${STANDBY}.`)
      }
    }
  }

  private silence({ message }: NoAnswerError): Error {
    const { awaitsStandby, refusal } = this.pool()
    if (awaitsStandby) return new Error(`${message}, because ${STANDBY}`)
    if (refusal !== undefined && !(refusal.error instanceof NoAnswerError)) {
      return new Error(`${message}, and no further connection: ${failureOf(refusal.error).text}`)
    }
    return new Error(`${message}; check the network, locks on hearsay's tables, and any standby`)
  }

  private warnOnce(text: string): void {
    if (!this.warned.has(text)) this.warn(text)
    this.warned.add(text)
  }
}

const STANDBY = 'commits wait for a synchronous standby'

/** The driver's error is not kept as the cause, because it can hold the URL. */
function explained(error: unknown): HearsayError {
  if (error instanceof HearsayError) return error
  const { code, text } = failureOf(error)
  const isWrongSetup =
    // A refused login, an unknown database, a missing privilege, and a bad setting in `options`.
    /^(?:28...|3D000|42501|42704|42601|22023|55P02)$/.test(code) ||
    // A bad port, and a key or certificate that cannot be read.
    /^ERR_(?:SOCKET_BAD_PORT|OSSL_|INVALID_ARG)/.test(code) ||
    isCertificateError(code) ||
    // pg and pgbouncer have no codes of their own for these.
    /SASL|authentication failed|no such (?:user|database)|support SSL|SSL required|unsupported startup/.test(
      text,
    )
  return isWrongSetup
    ? new SetupError(`PostgreSQL cannot be used with these settings: ${text}.`)
    : new HearsayError('ERR_COORDINATOR', `PostgreSQL is unavailable: ${text}.`)
}
