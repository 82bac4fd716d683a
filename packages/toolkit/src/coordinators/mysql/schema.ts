import type { Prepared, Row, Send } from '../database/sql-database.ts'
import { failureOf, SetupError } from '../engine.ts'

// Names are stored as bytes, because collations ignore differences in case, accents and trailing
// spaces.
const COLUMNS = {
  leases: `part ENUM('lease', 'guard'), id BINARY(32), app BLOB NOT NULL, name BLOB NOT NULL,
  holder BLOB, token BIGINT NOT NULL, expires_at DATETIME(6) NOT NULL,
  PRIMARY KEY (part, id)`,
  fences: `id BINARY(32), connection_id BIGINT UNSIGNED, idle_s INT NOT NULL,
  expires_at DATETIME(6) NOT NULL, PRIMARY KEY (id, connection_id)`,
  claims: `id BINARY(32) PRIMARY KEY, app BLOB NOT NULL, name BLOB NOT NULL, holder BLOB NOT NULL,
  expires_at DATETIME(6) NOT NULL, KEY (expires_at)`,
  members: `id BINARY(32) PRIMARY KEY, app BLOB NOT NULL, address BLOB NOT NULL,
  expires_at DATETIME(6) NOT NULL`,
  stores:
    'id BINARY(32) PRIMARY KEY, app BLOB NOT NULL, random BLOB NOT NULL, value BIGINT NOT NULL',
}
const TABLES = Object.keys(COLUMNS).map((each) => `hearsay_${each}`)

const tablesSql = (prefix: string): string =>
  Object.values(COLUMNS)
    .map((columns, index) => {
      return `CREATE TABLE IF NOT EXISTS ${prefix}${TABLES[index]} (\n  ${columns}) ENGINE = InnoDB;`
    })
    .join('\n')

/** Creates hearsay's tables. Run it in a migration if the application's user may not do that. */
export const schemaSql: string = tablesSql('')

const INSPECT = `
  SELECT DATABASE() AS name, CURRENT_USER() AS account, VERSION() AS version,
    (SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = DATABASE()
      AND table_name IN ('${TABLES.join("', '")}')) AS found;
  SHOW GLOBAL VARIABLES WHERE Variable_name IN
    ('innodb_flush_log_at_trx_commit', 'wsrep_on', 'group_replication_single_primary_mode')`

/**
 * Statements that change nothing, but fail unless the user has SELECT, INSERT, UPDATE and DELETE on
 * every table.
 */
const TRY_PRIVILEGES = TABLES.map(
  (table) =>
    `REPLACE INTO ${table} SELECT * FROM ${table} WHERE FALSE; UPDATE ${table} SET id = id WHERE FALSE`,
).join('; ')

type Inspection = Row<'name' | 'account' | 'version' | 'found' | 'Variable_name' | 'Value'>

export async function prepareTables(send: Send<string>): Promise<Prepared> {
  const [{ name, account, version, found }, ...variables] = await send<Inspection>(INSPECT)
  checkVersion(version)
  const schema = quoted(name)
  const at = account.lastIndexOf('@')
  const user = `${quoted(account.slice(0, at))}@${quoted(account.slice(at + 1))}`
  const grants = TABLES.map(
    (table) => `GRANT SELECT, INSERT, UPDATE, DELETE ON ${schema}.${table} TO ${user};`,
  ).join(' ')
  const sendOr = (statements: string, refusal: string): Promise<unknown> =>
    send(statements).catch((error: unknown) => {
      if (!/^ER_(?:TABLE|COLUMN)ACCESS_DENIED/.test(failureOf(error).code)) throw error
      throw new SetupError(`The MySQL user ${account} ${refusal}`)
    })
  if (Number(found) < TABLES.length) {
    const create = tablesSql(`${schema}.`).replace(/\n */g, ' ')
    const advice = `so run this as a user that may: ${create} ${grants}`
    await sendOr(create, `may not create hearsay's tables, ${advice}`)
  }
  await sendOr(
    TRY_PRIVILEGES,
    `may not use hearsay's tables, so run this as their owner: ${grants}`,
  )
  return { schema, warnings: variables.flatMap((each) => warningsOf(each)) }
}

/** Older servers have neither SKIP LOCKED nor JSON_TABLE. */
function checkVersion(version: string): void {
  const [major, minor] = version.split('.').map(Number)
  if (version.includes('MariaDB') ? major * 100 + minor >= 1006 : major >= 8) return
  throw new SetupError(`A coordinator needs MySQL 8 or MariaDB 10.6 or later, not ${version}.`)
}

function warningsOf({ Variable_name: name, Value: value }: Inspection): string[] {
  if (name === 'innodb_flush_log_at_trx_commit') {
    const text = `MySQL has ${name} = ${value}, so after a crash it can grant a claim or lock twice. Set it to 1.`
    return value === '0' || value === '2' ? [text] : []
  }
  const hasSeveralWriters = value === (name === 'wsrep_on' ? 'ON' : 'OFF')
  const text =
    'This MySQL cluster accepts writes at several servers, and a lock on one server does not block the others. Connect every process to the same server.'
  return hasSeveralWriters ? [text] : []
}

export function quoted(identifier: string): string {
  return `\`${identifier.replaceAll('`', '``')}\``
}
