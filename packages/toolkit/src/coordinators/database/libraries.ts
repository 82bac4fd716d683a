// Sends the statements of `fence` through the application's own database library. Each library is
// recognised by a public method, so hearsay imports none of them.
import { randomUUID } from 'node:crypto'
import { fenceNeeds } from './fence.ts'

/**
 * The transaction of a database library, as that library hands it out. In this order: TypeORM's
 * `EntityManager` or `QueryRunner`, Prisma up to 7, Prisma 8, Kysely, Drizzle, Knex, postgres.js and Sequelize.
 */
export type LibraryTransaction =
  | { query(text: string): PromiseLike<unknown> }
  | { $queryRawUnsafe(text: string): PromiseLike<unknown> }
  | { query(plan: never): PromiseLike<unknown>; readonly orm: unknown }
  | { executeQuery(query: never): PromiseLike<unknown> }
  | { execute(text: string): PromiseLike<unknown> }
  | { raw(text: string): PromiseLike<unknown> }
  | { unsafe(text: string): PromiseLike<unknown> }
  | { afterCommit(hook: () => void): unknown }

/** Statements have no parameters, because each library writes those in its own way. */
export interface Session {
  /** Gives the library's own result. */
  send(text: string): PromiseLike<unknown>
  /** Set if the library knows whether its statements run in an open transaction. */
  readonly isTransaction?: boolean
}

type Method = (...values: unknown[]) => PromiseLike<unknown>
type Methods = Partial<
  Record<'query' | '$queryRawUnsafe' | 'executeQuery' | 'execute' | 'raw' | 'unsafe', Method>
>

interface Candidate extends Methods {
  readonly $connect?: unknown
  readonly sequelize?: Methods
  promise?(): Candidate
}

interface Prisma8Raw {
  sql(parts: readonly string[]): { returnsRow(columns: object): { build(): unknown } }
}

const KNOWN =
  'the transaction of Prisma, Drizzle, Kysely, Knex, TypeORM, Sequelize or postgres.js, or one connection of pg or mysql2, as its first argument'
/** These replace the application's own defaults for queries. */
const SEQUELIZE_OPTIONS = { raw: true, type: 'RAW', nest: false, plain: false }
const ANSWER_COLUMN = { answer: 'pg/text@1' }
/** An answer is one row, so it is among the first values of any result. */
const MAX_SEARCHED = 10_000

/** @throws HearsayError ERR_CONFIG */
export function sessionOf(transaction: unknown): Session {
  const given = Object(transaction) as Candidate
  const raw = Object(given.raw) as Partial<Prisma8Raw>
  if ('orm' in given && has(given, 'query') && has(raw, 'sql')) {
    return { send: (text) => given.query(raw.sql([text]).returnsRow(ANSWER_COLUMN).build()) }
  }
  // Sequelize itself finds the transaction if the application uses continuation-local storage.
  if ('getQueryInterface' in given && has(given, 'query')) {
    return { send: (text) => given.query(text, { ...SEQUELIZE_OPTIONS }) }
  }
  // This comes before the rest, so that an application's own wrapper may have any other method too.
  if (has(given, 'query')) {
    // mysql2's plain connection takes callbacks.
    const client = has(given, 'promise') ? given.promise() : given
    return { send: async (text) => await client.query?.(text) }
  }
  if (has(given, '$queryRawUnsafe')) {
    // Prisma refuses the statements of a transaction that has ended.
    return { send: (text) => given.$queryRawUnsafe(text), isTransaction: !has(given, '$connect') }
  }
  if (has(given, 'executeQuery')) return { send: (text) => given.executeQuery(compiledQuery(text)) }
  for (const method of ['execute', 'raw', 'unsafe'] as const) {
    if (has(given, method)) return { send: (text) => given[method](text) }
  }
  const sequelize = given.sequelize ?? {}
  if (has(sequelize, 'query') && 'afterCommit' in given) {
    return { send: (text) => sequelize.query(text, { ...SEQUELIZE_OPTIONS, transaction }) }
  }
  throw fenceNeeds(KNOWN)
}

/** The nested transactions of Knex and Sequelize refuse statements after their end, but a fence outlasts it. */
export function outermostOf(transaction: object): object {
  const { parentTransaction, parent } = transaction as Record<string, object | undefined>
  const outer = 'afterCommit' in transaction ? parent : parentTransaction
  return outer ? outermostOf(outer) : transaction
}

/**
 * Has the server compute values without spaces, and leaves out those that are NULL. Hooks and plugins
 * give results any shape, so the values come in one text with a random marker, which is searched for.
 * @throws HearsayError ERR_CONFIG if the result does not have that text
 */
export async function ask(
  session: Session,
  ...expressions: string[]
): Promise<{ values: string[]; result: unknown }> {
  const marker = `hearsay${randomUUID().slice(0, 8)}`
  const result = await session.send(
    `SELECT CONCAT_WS(' ', '${marker}', ${expressions.join(', ')}) AS answer`,
  )
  const found = new Set([result])
  for (const each of found) {
    const value = each instanceof Uint8Array ? Buffer.from(each).toString() : each
    if (typeof value === 'string' && value.startsWith(`${marker} `)) {
      return { values: value.split(' ').slice(1), result }
    }
    if (typeof value !== 'object' || value === null || found.size > MAX_SEARCHED) continue
    for (const part of value instanceof Map ? value.values() : Object.values(value)) found.add(part)
  }
  throw fenceNeeds(`${KNOWN}, and no hook that drops or changes the values of a result`)
}

/** Where the libraries keep the error of their driver. */
const WRAPPED = ['cause', 'original', 'driverError', 'meta', 'driverAdapterError']
const MAX_DEPTH = 4

/** The codes of an error and of those that it wraps. One of them is the server's. */
export function codesOf(error: unknown, depth = 0): string[] {
  if (typeof error !== 'object' || error === null || depth > MAX_DEPTH) return []
  const fields = error as Record<string, unknown>
  const own = [fields['code'], fields['errno'], fields['originalCode'], fields['sqlState']]
  return [
    ...own.filter((code) => typeof code === 'string' || typeof code === 'number').map(String),
    ...WRAPPED.flatMap((name) => codesOf(fields[name], depth + 1)),
  ]
}

function has<Given extends object, Name extends keyof Given>(
  given: Given,
  method: Name,
): given is Given & Required<Pick<Given, Name>> {
  return typeof given[method] === 'function'
}

/** Kysely's `CompiledQuery` for a raw statement. */
function compiledQuery(sql: string): object {
  const query = { kind: 'RawNode', sqlFragments: [sql], parameters: [] }
  return { sql, parameters: [], query, queryId: { queryId: 'hearsay-fence' } }
}
