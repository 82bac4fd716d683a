import { LISTED_MS, MAX_EXPIRED, type MemberTable } from '../database/discovery.ts'
import { after, bytes, type Database, idOf, microsecondsOf, NOW } from './database.ts'

/** @param endFences is called after a lookup if a lease has expired without being released */
export function membersOf(
  database: Database,
  app: string,
  endFences: () => Promise<void>,
): MemberTable {
  const keyOf = (instance: string): string => `x'${idOf(app, instance)}'`
  return {
    register: async (instance, own, signal) => {
      const terms = `address = ${bytes(own)}, expires_at = ${after(LISTED_MS)}`
      const statement = `
        INSERT INTO hearsay_members SET id = ${keyOf(instance)}, app = ${bytes(app)}, ${terms}
        ON DUPLICATE KEY UPDATE ${terms};
        SELECT address, ${microsecondsOf('expires_at')} AS expiry FROM hearsay_members
        WHERE app = ${bytes(app)} AND id <> ${keyOf(instance)} AND expires_at > ${NOW}`
      const rows = await database.query<'address' | 'expiry'>(() => statement, signal)
      return rows.map(({ address, expiry }) => ({ address, expiry: Number(expiry) }))
    },
    endFences: async (signal) => {
      const statement = `SELECT 1 FROM hearsay_leases
        WHERE part = 'lease' AND app = ${bytes(app)} AND holder IS NOT NULL AND expires_at <= ${NOW} LIMIT 1`
      if ((await database.query(() => statement, signal)).length > 0) await endFences()
    },
    expired: async (signal) => {
      const statement = `SELECT address FROM hearsay_members
        WHERE app = ${bytes(app)} AND expires_at <= ${NOW} ORDER BY expires_at DESC LIMIT ${MAX_EXPIRED}`
      return (await database.query<'address'>(() => statement, signal)).map((row) => row.address)
    },
    remove: (instance, signal) =>
      database.query(
        () => `DELETE FROM hearsay_members WHERE id = ${keyOf(instance)}`,
        signal,
        true,
      ),
  }
}
