import type { RecordTable } from '../database/registry.ts'
import { idOf, LIMITED } from './collections.ts'
import type { Database } from './database.ts'

export function recordOf(database: Database, app: string, hosts: string): RecordTable {
  const filter = { _id: idOf(app, '') }
  return {
    find: async (signal) => {
      const found = await database.run(({ stores }) => stores.findOne(filter, LIMITED), signal)
      if (found === null) return undefined
      return {
        identity: [String(found['random']), database.name],
        location: `the database ${database.name} at ${hosts}`,
        isEstablished: found['isEstablished'] === true,
      }
    },
    create: (random, signal) =>
      database.run(
        ({ stores }) =>
          stores.updateOne(filter, { $setOnInsert: { random } }, { ...LIMITED, upsert: true }),
        signal,
      ),
    setEstablished: async (isEstablished, signal) => {
      const change = { $set: { isEstablished } }
      await database.run(({ stores }) => stores.updateOne(filter, change, LIMITED), signal)
    },
  }
}
