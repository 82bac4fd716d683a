import type { RecordTable } from '../database/registry.ts'
import { bytes, type Database, idOf } from './database.ts'

/**
 * Reads and writes the row of hearsay_stores that identifies this lease store. The column `value`
 * stores the flag `isEstablished`. It is 1 once every process uses this store.
 */
export function recordOf(database: Database, app: string, server: string): RecordTable {
  const id = `x'${idOf(app, '')}'`
  return {
    find: async (signal) => {
      const statement = `SELECT random, value, DATABASE() AS name FROM hearsay_stores WHERE id = ${id}`
      const [row] = await database.query<'random' | 'value' | 'name'>(() => statement, signal)
      if (row === undefined) return undefined
      const location = `the database ${row.name} at ${server}`
      return { identity: [row.random, row.name], location, isEstablished: row.value === '1' }
    },
    create: (random, signal) => {
      const statement = `INSERT INTO hearsay_stores VALUES (${id}, ${bytes(app)}, ${bytes(random)}, 0)
        ON DUPLICATE KEY UPDATE id = id`
      return database.query(() => statement, signal)
    },
    setEstablished: async (isEstablished, signal) => {
      const statement = `UPDATE hearsay_stores SET value = ${Number(isEstablished)} WHERE id = ${id}`
      await database.query(() => statement, signal)
    },
  }
}
