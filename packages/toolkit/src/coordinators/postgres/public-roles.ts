// Supabase serves the roles `anon` and `authenticated` on the web, and its default privileges give
// them every new table. Anybody could then read claims, or delete one and have its job run again.
import type { QueryConfig } from 'pg'
import type { Send } from '../database/sql-database.ts'

/** The privileges of those roles on a row of `pg_class`, unless hearsay itself logs in as one. */
const GRANTS = `aclexplode(relacl) AS acl
  WHERE grantee IN (to_regrole('anon'), to_regrole('authenticated'))
    AND grantee NOT IN (relowner, to_regrole(quote_ident(current_user)))`

/** Whether a public role has a privilege on a row of `pg_class`. */
export const IS_EXPOSED = `EXISTS (SELECT FROM ${GRANTS})`

const EXPOSED = `
  SELECT relname AS name, pg_has_role(relowner, 'USAGE') AS is_owned,
    (SELECT string_agg(DISTINCT grantee::regrole::text, ', ') FROM ${GRANTS}) AS roles
  FROM pg_class WHERE relnamespace = to_regnamespace($1::text) AND ${IS_EXPOSED}
    AND relname IN ('hearsay_leases', 'hearsay_claims', 'hearsay_members') ORDER BY relname`

type Exposed = Record<'name' | 'is_owned' | 'roles', string>

/**
 * Revokes the public roles' privileges on the tables that hearsay's role owns.
 * @returns a warning with the statements for the other tables, if any is still exposed
 */
export async function hideTables(
  send: Send<QueryConfig<unknown[]>>,
  schema: string,
): Promise<string[]> {
  const findExposed = (): Promise<Exposed[]> => send({ text: EXPOSED, values: [schema] })
  const revokeSql = (tables: readonly Exposed[]): string =>
    tables.map(({ name, roles }) => `REVOKE ALL ON ${schema}.${name} FROM ${roles};`).join(' ')
  const owned = (await findExposed()).filter(({ is_owned }) => is_owned === 't')
  if (owned.length > 0) {
    // Without the lock, REVOKE fails when several processes start at once. Any other failure shows
    // in the warning below.
    const text = `SELECT pg_advisory_xact_lock(7946, 1); ${revokeSql(owned)}`
    await send({ text }).catch(() => undefined)
  }
  const exposed = await findExposed()
  if (exposed.length === 0) return []
  return [
    `Supabase's public roles can read or change hearsay's tables, so run this as their owner: ${revokeSql(exposed)}`,
  ]
}
