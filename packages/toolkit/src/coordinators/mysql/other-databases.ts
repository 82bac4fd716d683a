import { otherStoreWarning } from '../database/errors.ts'
import { bytes, type Database, NOW } from './database.ts'
import { quoted } from './schema.ts'

const MAX_DATABASES = 20

// A user sees only the tables on which it has a privilege.
const OTHERS = `
  SELECT table_schema AS name FROM information_schema.tables
  WHERE table_schema <> DATABASE() AND table_name = 'hearsay_members' AND table_type = 'BASE TABLE'
  ORDER BY 1 LIMIT ${MAX_DATABASES}`

/**
 * Warns if a process of this application uses another database on the same server. It warns once
 * per database. It checks at most `MAX_DATABASES` databases, and only those that our user can see.
 */
export async function checkOtherDatabases(
  database: Database,
  app: string,
  signal: AbortSignal,
): Promise<void> {
  let own = ''
  const others = await database.query<'name'>((schema) => {
    own = schema
    return OTHERS
  }, signal)
  for (const other of others.map(({ name }) => quoted(name))) {
    const listed = `SELECT 1 FROM ${other}.hearsay_members
      WHERE app = ${bytes(app)} AND expires_at > ${NOW} LIMIT 1`
    const rows = await database.query(() => listed, signal)
    if (rows.length > 0) database.warnOnce(otherStoreWarning('database', own, other))
  }
}
