import { failureOf, SetupError } from '../engine.ts'
import type { Transaction } from './fence.ts'

/** Creates hearsay's tables. Run it in a migration if the application's role may not do that. */
export const schemaSql: string = `CREATE TABLE IF NOT EXISTS hearsay_leases (
  app text, name text, holder text, token bigint NOT NULL, expires_at timestamptz NOT NULL,
  PRIMARY KEY (app, name));
CREATE TABLE IF NOT EXISTS hearsay_claims (
  app text, name text, holder text NOT NULL, expires_at timestamptz NOT NULL,
  PRIMARY KEY (app, name));
CREATE INDEX IF NOT EXISTS hearsay_claims_expiry ON hearsay_claims (expires_at);
CREATE TABLE IF NOT EXISTS hearsay_members (
  app text, instance text, address text NOT NULL, expires_at timestamptz NOT NULL,
  PRIMARY KEY (app, instance));`

const INSPECT = `
  SELECT quote_ident(current_user) AS role, min(relnamespace::regnamespace::text) AS schema,
    count(DISTINCT oid) = 3 AS complete, bool_and(has_table_privilege(oid, privilege)) AS allowed,
    current_setting('synchronous_commit') <> 'off' AS durable
  FROM pg_class, unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) privilege
  WHERE relname IN ('hearsay_leases', 'hearsay_claims', 'hearsay_members')
    AND pg_table_is_visible(oid)`

/** Booleans are PostgreSQL's text, `t` or `f`. */
type Inspection = Record<'role' | 'schema' | 'complete' | 'allowed' | 'durable', string>

const INSUFFICIENT_PRIVILEGE = '42501'
const NO_SCHEMA = '3F000'

/** Finds the tables on the search path or creates them, and returns their schema, quoted. */
export async function prepareTables(
  client: Transaction,
): Promise<{ schema: string; isDurable: boolean }> {
  const inspect = async (): Promise<Inspection> =>
    (await client.query(INSPECT)).rows[0] as Inspection
  let found = await inspect()
  const { role } = found
  const grant = `GRANT SELECT, INSERT, UPDATE, DELETE ON hearsay_leases, hearsay_claims, hearsay_members TO ${role};`
  if (found.complete !== 't') {
    try {
      // Without the lock, IF NOT EXISTS fails when several processes start at once.
      await client.query(`SELECT pg_advisory_xact_lock(7946, 1); ${schemaSql}`)
    } catch (error) {
      if (![INSUFFICIENT_PRIVILEGE, NO_SCHEMA].includes(failureOf(error).code)) throw error
      throw new SetupError(
        `The PostgreSQL role ${role} may not create hearsay's tables, so run this as a role that may: ${schemaSql.replace(/\s+/g, ' ')} ${grant}`,
      )
    }
    found = await inspect()
  }
  if (found.allowed === 't') return { schema: found.schema, isDurable: found.durable === 't' }
  throw new SetupError(
    `The PostgreSQL role ${role} may not use hearsay's tables, so run this as their owner: ${grant}`,
  )
}
