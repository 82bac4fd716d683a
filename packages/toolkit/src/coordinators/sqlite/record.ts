import type { RecordTable } from '../database/registry.ts'
import type { SharedFile } from './file.ts'

const FIND = 'SELECT random, established FROM stores WHERE app = :app'
const CREATE = 'INSERT OR IGNORE INTO stores VALUES (:app, :random, 0)'
const ESTABLISH = 'UPDATE stores SET established = :flag WHERE app = :app'

export function recordOf(file: SharedFile, app: string): RecordTable {
  return {
    async find(signal) {
      type Row = { random: string; established: number }
      const row = (await file.run<Row>(FIND, () => ({ app }), signal)).at(0)
      if (row === undefined) return undefined
      return {
        identity: [row.random],
        location: file.location,
        isEstablished: row.established === 1,
      }
    },
    create: (random, signal) => file.run(CREATE, () => ({ app, random }), signal),
    async setEstablished(isEstablished, signal) {
      await file.run(ESTABLISH, () => ({ app, flag: Number(isEstablished) }), signal)
    },
  }
}
