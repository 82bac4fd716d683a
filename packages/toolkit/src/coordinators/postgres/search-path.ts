// Chooses the schema for hearsay's tables if the application has named none. Behind a pooler,
// another client may have changed our session's search path with SET. So we normally use the
// default path, with which a session starts.
import type { QueryConfig } from 'pg'
import type { Send } from '../database/sql-database.ts'
import { failureOf } from '../engine.ts'
import { type SchemaUsage, usesOf } from './other-schemas.ts'

/**
 * The schema that a search path leads to. hearsay's tables are there, or would be created there.
 */
interface Place {
  readonly name: string | null
  readonly schema: string
  readonly complete: string
  readonly readable: string
}

const PLACE = `
  SELECT name, quote_ident(name) AS schema, complete, readable FROM (
    SELECT coalesce(min(nspname), current_schema()) AS name, count(*) = 3 AS complete,
      bool_and(has_table_privilege(pg_class.oid, 'SELECT')) AS readable
    FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
    WHERE relname IN ('hearsay_leases', 'hearsay_claims', 'hearsay_members')
      AND pg_table_is_visible(pg_class.oid)) AS place`

// Runs `PLACE` twice: with the session's current search path, and with the default one. The
// statements of one query form one transaction, so SET LOCAL leaves the session unchanged. The role
// is reset too, because it decides what "$user" means in a search path.
const BOTH_PLACES = `${PLACE}; SET LOCAL role TO DEFAULT; SET LOCAL search_path TO DEFAULT; ${PLACE}`

export interface Candidates {
  /** The names of the schemas to try, in this order. */
  readonly names: readonly string[]
  /**
   * The schema that a `SET search_path` selected for this session. We prefer the schema that a new
   * session would use, and warn that the SET was ignored. Undefined if no warning is needed, for
   * example because the application already has rows in the preferred schema.
   */
  readonly passedOver?: string | undefined
}

/**
 * Returns the schemas to try. We normally use the default schema: the one on the search path with
 * which a session starts. We ignore a path that was SET on this session. But a pooler may set a
 * path on purpose, and existing tables may be on the session's path. So we use the session's
 * schema in three cases:
 * - The startup options name it.
 * - Running processes of the application use it.
 * - The application has rows in it, and none in the default schema.
 *
 * If the role finds no readable tables in the default schema, the session's schema is the fallback.
 * @param options the connection's startup options, which a pooler may apply with SET
 */
export async function candidateSchemas(
  send: Send<QueryConfig<unknown[]>>,
  app: string,
  options: string,
): Promise<Candidates> {
  const [current, initial] = await send<Place>({ text: BOTH_PLACES })
  const namesOf = (...places: Place[]): string[] => places.flatMap(({ name }) => name ?? [])
  const asked = /search_path=((?:\\.|\S)*)/i.exec(options)?.[1].split(/[\\\s,"']+/)
  if (current.name === initial.name || asked?.includes(current.name ?? '\0')) {
    return { names: namesOf(current) }
  }
  const lookAt = async ({
    schema,
    complete,
    readable,
  }: Place): Promise<SchemaUsage | undefined> => {
    if (complete !== 't' || readable !== 't') return undefined
    // Behind a pooler, this statement may run in a session with another role, and be denied.
    return (await usesOf(send, [schema], app).catch(unlessDenied)).at(0)
  }
  const [here, there] = [await lookAt(current), await lookAt(initial)]
  if (here?.isLive || (here?.isUsed && !there?.isUsed)) return { names: namesOf(current) }
  const hasTables = initial.complete === 't' && initial.readable === 't'
  return {
    names: hasTables ? namesOf(initial) : namesOf(initial, current),
    passedOver: there?.isUsed ? undefined : namesOf(current).at(0),
  }
}

function unlessDenied(error: unknown): SchemaUsage[] {
  if (failureOf(error).code === '42501') return []
  throw error
}
