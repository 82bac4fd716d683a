import { LISTED_MS, MAX_EXPIRED, type MemberTable } from '../database/discovery.ts'
import { after, idOf, LIMITED, literal, UNREPLICATED } from './collections.ts'
import type { Database } from './database.ts'

/** @param endFences is called after each lookup */
export function membersOf(database: Database, app: string, endFences: () => void): MemberTable {
  return {
    register: (instance, own, signal) =>
      database.run(async ({ members }) => {
        const _id = idOf(app, instance)
        const terms = { app: literal(app), address: literal(own), expiresAt: after(LISTED_MS) }
        // This write waits for a majority, so even an idle process notices when the database has
        // lost its majority and cannot grant claims or leases.
        await members.updateOne({ _id }, [{ $set: terms }], { ...LIMITED, upsert: true })
        const others = { app, _id: { $ne: _id }, $expr: { $gt: ['$expiresAt', '$$NOW'] } }
        const found = await members.find(others, LIMITED).toArray()
        endFences()
        return found.map((each) => ({
          address: String(each['address']),
          expiry: Number(each['expiresAt']),
        }))
      }, signal),
    expired: (signal) =>
      database.run(async ({ members }) => {
        const filter = { app, $expr: { $lte: ['$expiresAt', '$$NOW'] } }
        const options = { ...LIMITED, sort: { expiresAt: -1 }, limit: MAX_EXPIRED } as const
        return (await members.find(filter, options).toArray()).map((each) =>
          String(each['address']),
        )
      }, signal),
    remove: (instance, signal) =>
      database.run(
        ({ members }) => members.deleteOne({ _id: idOf(app, instance) }, UNREPLICATED),
        signal,
        true,
      ),
  }
}
