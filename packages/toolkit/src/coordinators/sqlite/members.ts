import { LISTED_MS, MAX_EXPIRED, type MemberRow, type MemberTable } from '../database/discovery.ts'
import type { SharedFile } from './file.ts'

const REGISTER = `REPLACE INTO members VALUES (:app, :name, :address, ${LISTED_MS}, :now + ${LISTED_MS})`
const OTHERS = `SELECT address, until AS expiry FROM members
  WHERE app = :app AND name <> :name AND until > :now`
const EXPIRED = `SELECT address FROM members WHERE app = :app AND until <= :now
  ORDER BY until DESC LIMIT ${MAX_EXPIRED}`
const REMOVE = 'DELETE FROM members WHERE app = :app AND name = :name'

export function membersOf(file: SharedFile, app: string): MemberTable {
  return {
    async register(name, address, signal) {
      await file.run(REGISTER, (now) => ({ app, name, address, now }), signal)
      return await file.run<MemberRow>(OTHERS, (now) => ({ app, name, now }), signal)
    },
    async expired(signal) {
      const rows = await file.run<MemberRow>(EXPIRED, (now) => ({ app, now }), signal)
      return rows.map(({ address }) => address)
    },
    remove: (name, signal) => file.run(REMOVE, () => ({ app, name }), signal),
  }
}
