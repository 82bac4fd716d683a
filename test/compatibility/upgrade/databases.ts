// MySQL, MariaDB and MongoDB, as `write-database-fixtures.ts` dumps them and `databases.slow.suite.ts` loads them.
import { BSON, type Document } from 'mongodb'
import { LocalMongodb, withDatabase } from '../../guarantees/coordinators/local-mongodb.ts'
import { type Flavour, LocalMysql } from '../../guarantees/coordinators/local-mysql.ts'
import { root, startProgram } from '../../support/index.ts'

/** One run of a job, as node-cron names it. */
export const JOB_RUN = 'report:2026-01-01T03:00:00.000Z'

export interface Database {
  readonly url: string
  /** Tables, indexes and rows, with a row on each line. */
  dump(): Promise<string>
  /** Returns the URL for a user that may neither create nor change tables and indexes. */
  load(dump: string): Promise<string>
  /** Makes a released lease old enough for the sweep, which leaves its token as the floor. */
  age(lease: string): Promise<unknown>
  /** Makes the rows as young as they were, and the tokens larger than the clock would make them. */
  refresh(): Promise<unknown>
}

export const engines = [
  { engine: 'MySQL', file: 'mysql.sql', start: () => startMysql('MySQL') },
  { engine: 'MariaDB', file: 'mariadb.sql', start: () => startMysql('MariaDB') },
  { engine: 'MongoDB', file: 'mongodb.ndjson', start: startMongodb },
]

export function startHolder(name: string, url: string, checkout = root) {
  const args = [JSON.stringify({ checkout, url, name })]
  return startProgram(new URL('database-holder.mjs', import.meta.url), { name, args })
}

async function startMysql(flavour: Flavour): Promise<() => Promise<Database>> {
  const server = await LocalMysql.create(flavour)
  return async () => {
    const url = await server.newDatabase()
    const sql = (text: string) => server.sql(text, url)
    const dumpTable = async (table: string) => {
      const [created] = await sql(`SHOW CREATE TABLE ${table}`)
      const columns = (await sql(`SHOW COLUMNS FROM ${table}`)).map(({ Field, Type }) =>
        /^binary/.test(String(Type))
          ? `CONCAT('0x', HEX(${String(Field)}))`
          : `QUOTE(${String(Field)})`,
      )
      const rows = await sql(`SELECT CONCAT_WS(', ', ${columns.join()}) AS line FROM ${table}`)
      const inserts = rows.map(({ line }) => `INSERT INTO ${table} VALUES (${String(line)});`)
      return [`${String(created['Create Table'])};`, ...inserts].join('\n')
    }
    return {
      url,
      dump: async () => {
        const tables = (await sql('SHOW TABLES')).flatMap((row) => Object.values(row) as string[])
        return `${(await Promise.all(tables.map(dumpTable))).join('\n')}\n`
      },
      load: async (dump) => {
        await sql(
          `${dump} CREATE USER IF NOT EXISTS app; GRANT SELECT, INSERT, UPDATE, DELETE ON * TO app`,
        )
        return url.replace('admin@', 'app@')
      },
      age: (name) =>
        sql(`UPDATE hearsay_leases SET expires_at = '2000-01-01' WHERE name LIKE '%${name}'`),
      refresh: () =>
        sql(`UPDATE hearsay_stores SET value = 2 * value WHERE app = '';
          UPDATE hearsay_leases SET token = 2 * token, expires_at = UTC_TIMESTAMP() + INTERVAL 1 HOUR;
          UPDATE hearsay_fences SET expires_at = UTC_TIMESTAMP() + INTERVAL 1 HOUR;
          UPDATE hearsay_members SET expires_at = UTC_TIMESTAMP()`),
    }
  }
}

async function startMongodb(): Promise<() => Promise<Database>> {
  const server = await LocalMongodb.create(1)
  const exact = { relaxed: false }
  return async () => {
    const url = await server.newDatabase()
    const update = (kind: string, filter: Document, $set: Document) =>
      withDatabase(url, (db) => db.collection(`hearsay_${kind}`).updateMany(filter, [{ $set }]))
    const token = { $multiply: ['$token', 2] }
    return {
      url,
      dump: () =>
        withDatabase(url, async (db) => {
          const lines: object[] = []
          for (const each of await db.collections()) {
            const { collectionName: collection } = each
            for (const { key } of await each.indexes()) lines.push({ collection, index: key })
            for await (const document of each.find({}, { promoteValues: false })) {
              lines.push({ collection, document })
            }
          }
          return lines
            .map((line) => `${BSON.EJSON.stringify(line, exact)}\n`)
            .sort()
            .join('')
        }),
      load: (dump) =>
        withDatabase(url, async (db) => {
          for (const line of dump.trim().split('\n')) {
            const { collection, index, document } = BSON.EJSON.parse(line, exact)
            const target = db.collection(collection as string)
            await (index
              ? target.createIndex(BSON.EJSON.serialize(index))
              : target.insertOne(document))
          }
          const actions = ['find', 'insert', 'update', 'remove']
          const privileges = [{ resource: { db: db.databaseName, collection: '' }, actions }]
          const user = db.databaseName
          await db.admin().command({ createRole: user, privileges, roles: [] })
          await db.admin().command({ createUser: user, pwd: 'made-up-password', roles: [user] })
          return url.replace('admin:', `${user}:`)
        }),
      age: (name) => update('leases', { _id: { $regex: `${name}$` } }, { expiresAt: new Date(0) }),
      refresh: async () => {
        await update('stores', { token: { $exists: true } }, { token })
        await update('leases', {}, { token, expiresAt: { $add: ['$$NOW', 3_600_000] } })
        await update('members', {}, { expiresAt: '$$NOW' })
      },
    }
  }
}
