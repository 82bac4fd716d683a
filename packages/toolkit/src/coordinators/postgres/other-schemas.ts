// Detects processes of the same application that use hearsay's tables in another schema. Each group
// finds its members only through its own tables, so the groups never meet, and the other schema's
// tables are the only evidence.
import type { QueryConfig } from 'pg'
import { otherStoreWarning } from '../database/errors.ts'
import type { Row, Send, SqlDatabase } from '../database/sql-database.ts'

const MAX_SCHEMAS = 100

export interface SchemaUsage {
  /** Whether the application has any rows in the schema. */
  readonly isUsed: boolean
  /**
   * Whether a process of the application is currently listed in the schema, or holds a lease there.
   */
  readonly isLive: boolean
}

const useSql = (schema: string, index: number): string => `
  SELECT ${index} AS index,
    EXISTS (SELECT FROM ${schema}.hearsay_leases WHERE app = $1)
    OR EXISTS (SELECT FROM ${schema}.hearsay_claims WHERE app = $1)
    OR EXISTS (SELECT FROM ${schema}.hearsay_members WHERE app = $1) AS used,
    EXISTS (SELECT FROM ${schema}.hearsay_members WHERE app = $1 AND expires_at > now())
    OR EXISTS (SELECT FROM ${schema}.hearsay_leases
      WHERE app = $1 AND holder IS NOT NULL AND expires_at > now() AND isfinite(expires_at)) AS live`

/** @param schemas quoted names of schemas whose hearsay tables this role may read */
export async function usesOf(
  send: Send<QueryConfig<unknown[]>>,
  schemas: readonly string[],
  app: string,
): Promise<SchemaUsage[]> {
  if (schemas.length === 0) return []
  const text = `${schemas.map(useSql).join(' UNION ALL ')} ORDER BY index`
  const rows = await send<Row<'used' | 'live'>>({ text, values: [app] })
  return rows.map(({ used, live }) => ({ isUsed: used === 't', isLive: live === 't' }))
}

// Lists the other schemas in which our role may read hearsay's tables. Views are ignored: while an
// operator moves the tables to a new schema, the old one has views of them, so both schemas have
// the same data.
const OTHERS = `
  SELECT quote_ident(nspname) AS schema
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
  WHERE relname IN ('hearsay_leases', 'hearsay_claims', 'hearsay_members') AND relkind = 'r'
    AND quote_ident(nspname) <> $1
    AND has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(pg_class.oid, 'SELECT')
    AND (SELECT relkind FROM pg_class WHERE oid = to_regclass($1 || '.hearsay_leases')) = 'r'
  GROUP BY nspname HAVING count(*) = 3 ORDER BY nspname LIMIT ${MAX_SCHEMAS}`

/** Warns once about each other schema in which this application is running. */
export async function checkOtherSchemas(
  database: SqlDatabase<QueryConfig<unknown[]>>,
  app: string,
  signal: AbortSignal,
): Promise<void> {
  let own = ''
  const rows = await database.query<'schema'>((schema) => {
    own = schema
    return { text: OTHERS, values: [own] }
  }, signal)
  const others = rows.map(({ schema }) => schema)
  const send = <Result>(query: QueryConfig<unknown[]>): Promise<Result[]> =>
    database.query(() => query, signal) as Promise<Result[]>
  const uses = await usesOf(send, others, app)
  for (const other of others.filter((_, index) => uses[index].isLive)) {
    database.warnOnce(otherStoreWarning('schema', own, other))
  }
}
