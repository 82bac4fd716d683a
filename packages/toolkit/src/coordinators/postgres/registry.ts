import { createHash, randomUUID } from 'node:crypto'
import type { StoreRecord, StoreRegistry } from '../../leases/coordinator.ts'
import { storedName } from '../records.ts'
import type { Database } from './database.ts'

/** No stored name has a lone backslash. */
const NAME = "chr(92) || 'store'"

const readSql = (schema: string): string => `
  SELECT holder, token, tableoid, quote_ident(current_database()) AS database
  FROM ${schema}.hearsay_leases WHERE app = $1 AND name = ${NAME}`

const createSql = (schema: string): string => `
  INSERT INTO ${schema}.hearsay_leases (app, name, holder, token, expires_at)
  VALUES ($1, ${NAME}, $2, 0, 'infinity') ON CONFLICT DO NOTHING`

const establishSql = (schema: string): string => `
  UPDATE ${schema}.hearsay_leases SET token = $2 WHERE app = $1 AND name = ${NAME}`

/**
 * The record is a row among the leases, so that it needs no change of the tables. Its holder is random,
 * and its token is 1 if the store is established.
 */
export class PostgresRegistry implements StoreRegistry {
  private readonly database: Database
  private readonly app: string
  private readonly server: string

  constructor(database: Database, app: string, server: string) {
    this.database = database
    this.app = storedName(app)
    this.server = server
  }

  async read(signal: AbortSignal): Promise<StoreRecord> {
    const { database, app, server } = this
    let schema = ''
    const [row] = await database.query<'holder' | 'token' | 'tableoid' | 'database'>((found) => {
      schema = found
      return { text: readSql(schema), values: [app] }
    }, signal)
    if (row === undefined) {
      await database.query(() => ({ text: createSql(schema), values: [app, randomUUID()] }), signal)
      return await this.read(signal)
    }
    // A copy of the database or of the table has the same row, and is another store.
    const hash = createHash('sha256').update([row.holder, row.tableoid, row.database].join())
    return {
      id: hash.digest('hex').slice(0, 12),
      location: `the schema ${schema} of the database ${row.database} at ${server}`,
      isEstablished: row.token === '1',
    }
  }

  async setEstablished(isEstablished: boolean, signal: AbortSignal): Promise<void> {
    const values = [this.app, Number(isEstablished)]
    await this.database.query((schema) => ({ text: establishSql(schema), values }), signal)
  }
}
