import { CLAIM_RETENTION_MS } from '../../leases/store/lease-store.ts'
import { type Collections, LIMITED } from './collections.ts'
import type { Database } from './database.ts'

/**
 * The id of a special document in hearsay_stores. It keeps the highest token of all deleted leases,
 * so that new tokens are higher even if the server's clock is set back.
 */
export const TOKEN_FLOOR = 'token floor'

/**
 * Batches are small so that even a slow server finishes one within its time limit. A timeout would
 * end the whole sweep.
 */
const BATCH_DOCUMENTS = 100

/**
 * Deletes the documents that expired more than `CLAIM_RETENTION_MS` ago. It covers all
 * applications, since a retired application cannot delete its own.
 */
export async function sweep(database: Database, signal: AbortSignal): Promise<void> {
  const hello = await database.run(({ db }) => db.command({ hello: 1 }), signal)
  const before = new Date(Number(hello['localTime']) - CLAIM_RETENTION_MS)
  for (const kind of ['members', 'claims', 'leases'] as const) {
    let count = BATCH_DOCUMENTS
    while (count === BATCH_DOCUMENTS) {
      count = await database.run((collections) => deleteBatch(collections, kind, before), signal)
    }
  }
}

async function deleteBatch(
  collections: Collections,
  kind: 'members' | 'claims' | 'leases',
  before: Date,
): Promise<number> {
  const expired = { expiresAt: { $lt: before } }
  const projection = { token: { $toString: '$token' } }
  const options = { ...LIMITED, projection, limit: BATCH_DOCUMENTS }
  const found = await collections[kind].find(expired, options).toArray()
  if (found.length === 0) return 0
  const ids = { _id: { $in: found.map(({ _id }) => _id) } }
  if (kind !== 'leases') await collections[kind].deleteMany({ ...ids, ...expired }, LIMITED)
  else {
    const tokens = found.map((each) => BigInt(String(each['token'])))
    const token = tokens.reduce((highest, each) => (each > highest ? each : highest))
    const raise = { $max: { token } }
    await collections.stores.updateOne({ _id: TOKEN_FLOOR }, raise, { ...LIMITED, upsert: true })
    // Delete the guards first, because a guard is found only through its lease. `fence` recreates a
    // missing guard.
    await collections.guards.deleteMany(ids, LIMITED)
    await collections.leases.deleteMany({ ...ids, ...expired, token: { $lte: token } }, LIMITED)
  }
  return found.length
}
