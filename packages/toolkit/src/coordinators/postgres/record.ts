import type { RecordTable } from '../database/registry.ts'
import type { Database } from './database.ts'

/**
 * The name of the row in hearsay_leases that identifies this lease store. No lease can have this
 * name, because a backslash in a lease's stored name is always followed by `u`.
 */
export const RECORD_NAME = "chr(92) || 'store'"

const readSql = (schema: string): string => `
  SELECT holder, token, tableoid, quote_ident(current_database()) AS database
  FROM ${schema}.hearsay_leases WHERE app = $1 AND name = ${RECORD_NAME}`

const createSql = (schema: string): string => `
  INSERT INTO ${schema}.hearsay_leases (app, name, holder, token, expires_at)
  VALUES ($1, ${RECORD_NAME}, $2, 0, 'infinity') ON CONFLICT DO NOTHING`

const establishSql = (schema: string): string => `
  UPDATE ${schema}.hearsay_leases SET token = $2 WHERE app = $1 AND name = ${RECORD_NAME}`

/**
 * Reads and writes the record that identifies this lease store. It is a row of the lease table, so
 * that it needs no schema change. The column `holder` stores a random id, and `token` stores the
 * flag `isEstablished`. The flag is 1 once every process uses this store.
 */
export function recordOf(database: Database, app: string, server: string): RecordTable {
  return {
    find: async (signal) => {
      let schema = ''
      const [row] = await database.query<'holder' | 'token' | 'tableoid' | 'database'>((found) => {
        schema = found
        return { text: readSql(schema), values: [app] }
      }, signal)
      if (row === undefined) return undefined
      return {
        // Include the table's oid and the database's name. A clone of the table or database has the
        // same row, but is a different store.
        identity: [row.holder, row.tableoid, row.database],
        location: `the schema ${schema} of the database ${row.database} at ${server}`,
        isEstablished: row.token === '1',
      }
    },
    create: (random, signal) =>
      database.query((schema) => ({ text: createSql(schema), values: [app, random] }), signal),
    setEstablished: async (isEstablished, signal) => {
      const values = [app, Number(isEstablished)]
      await database.query((schema) => ({ text: establishSql(schema), values }), signal)
    },
  }
}
