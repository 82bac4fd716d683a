import { hash } from 'node:crypto'
import { type Dialect, SqlDatabase } from '../database/sql-database.ts'
import { prepareTables } from './schema.ts'

export type Database = SqlDatabase<string>

const DEADLOCK = 'ER_LOCK_DEADLOCK'
const NO_TABLE = 'ER_NO_SUCH_TABLE'

export function createDatabase(
  createConnection: Dialect<string>['createConnection'],
  warn: (text: string) => void,
): Database {
  return new SqlDatabase(
    {
      name: 'MySQL',
      createConnection,
      prepare: prepareTables,
      conflicts: [DEADLOCK],
      missingTable: NO_TABLE,
      harmless: [
        DEADLOCK,
        NO_TABLE,
        'ER_LOCK_WAIT_TIMEOUT',
        'ER_TABLEACCESS_DENIED_ERROR',
        'ER_KILL_DENIED_ERROR',
      ],
      isWrongSetup: (code, text) =>
        /ACCESS_DENIED|BAD_DB|HOST_NOT_PRIV|PASSWORD|ACCOUNT_|AUTH_|SECURE_TRANSPORT|NO_SSL|BINLOG_STMT/.test(
          code,
        ) ||
        // Match these failures by their text. mysql2 gives every failed TLS handshake the same
        // code, whether the certificate or the network is at fault.
        /certificate|altnames|allowPublicKeyRetrieval/i.test(text),
    },
    warn,
  )
}

/**
 * The database's current time in UTC, whatever the session's time zone. It is constant during a
 * statement.
 */
export const NOW = 'UTC_TIMESTAMP(6)'

export function after(ms: number): string {
  return `${NOW} + INTERVAL ${Math.round(ms * 1_000)} MICROSECOND`
}

export function microsecondsOf(time: string): string {
  return `TIMESTAMPDIFF(MICROSECOND, '1970-01-01', ${time})`
}

/**
 * Encodes text as a hex literal, whose meaning does not depend on the SQL mode or character set.
 */
export function bytes(text: string): string {
  return `x'${Buffer.from(text).toString('hex')}'`
}

/**
 * Returns the primary key for a name, in hexadecimal. It is a hash, because the application and
 * name can be too long for an index.
 */
export function idOf(app: string, name: string): string {
  return hash('sha256', `${app}\n${name}`, 'hex')
}
