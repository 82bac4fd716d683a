import type { Client, QueryConfig } from 'pg'
import { SqlDatabase } from '../database/sql-database.ts'
import { CancelRequests } from './cancel-requests.ts'
import { PostgresConnection, type Route } from './connection.ts'
import { prepareTables, type SchemaChoice } from './schema.ts'

export type Database = SqlDatabase<QueryConfig<unknown[]>>
export type Statement = (schema: string) => QueryConfig<unknown[]>

/** Serialization failure and deadlock. */
const CONFLICTS = ['40001', '40P01']
const UNDEFINED_TABLE = '42P01'
const FULL_POOLER =
  "A connection pooler such as pgbouncer may be full of the application's own transactions, so give hearsay a direct connection or a pool of its own. If the pool has room, check the network and locks on hearsay's tables"

export function createDatabase(
  createClient: () => Client,
  choice: SchemaChoice,
  warn: (text: string) => void,
): Database {
  const cancelRequests = new CancelRequests(createClient)
  const route: Route = {}
  return new SqlDatabase<QueryConfig<unknown[]>>(
    {
      name: 'PostgreSQL',
      createConnection: (lost) =>
        new PostgresConnection(createClient(), cancelRequests, route, lost),
      // If the server does not answer, the error message suggests that a pooler has run out of
      // connections. It does so if we know that we are behind a pooler. It also does so if a login
      // has succeeded, but no statement has ever been answered.
      suspect: () => ((route.isDirect ?? !route.hasLoggedIn) ? undefined : FULL_POOLER),
      prepare: (send) => prepareTables(send, choice),
      conflicts: CONFLICTS,
      missingTable: UNDEFINED_TABLE,
      // The first three codes mean a cancelled statement, a lock timeout and a missing privilege.
      harmless: ['57014', '55P03', '42501', ...CONFLICTS, UNDEFINED_TABLE],
      isWrongSetup: (code, text) =>
        // These codes mean a refused login, an unknown database, a missing privilege, or an invalid
        // setting in `options`.
        /^(?:28...|3D000|42501|42704|42601|22023|55P02)$/.test(code) ||
        // pg and pgbouncer give these failures no specific codes, so match their text.
        /SASL|authentication failed|no such (?:user|database)|support SSL|SSL required|unsupported startup/.test(
          text,
        ),
    },
    warn,
  )
}
