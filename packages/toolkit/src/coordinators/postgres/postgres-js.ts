// When the server closes a connection, postgres.js 3 reconnects it for other queries. It then sends
// the remaining statements of the old transaction on the new connection, where each statement
// commits by itself. The driver has no option to prevent that, so this file uses its internals.
import { HearsayError } from '../../common/errors.ts'

interface Query {
  /**
   * The function that submits the query. Each transaction and each savepoint has its own handler,
   * so it tells us where the query belongs.
   */
  readonly handler: object
  reject(error: Error): void
}

interface Connection {
  /**
   * Identifies the connection's current transaction. The driver stores a new function here for each
   * transaction, and null between transactions. We only compare its identity.
   */
  readonly reserved: object | null
  execute(query: Query): unknown
}

interface Sql {
  unsafe?(text: string, values: [], options: object): PromiseLike<unknown> & Query
  savepoint?: (...values: unknown[]) => unknown
}

export const UNCONFINED =
  'With postgres.js 3, the rest of a transaction can still commit after its connection was closed. Pass fence() the transaction itself and not a wrapper, so that it can prevent that, or upgrade to postgres.js 4.'

/**
 * Holds two kinds of objects: the `reserved` value of each fenced transaction, and each connection
 * that `check` has patched.
 */
const known = new WeakSet<object>()
const transactionOf = new WeakMap<object, object>()

/** Detects from a query result whether the driver is postgres.js, and which version. */
export function postgresJsOf(result: unknown): '3' | 'later' | undefined {
  if (!Array.isArray(result) || !('state' in result && 'statement' in result)) return undefined
  return Object.hasOwn(result, 'state') ? '3' : 'later'
}

/**
 * Makes the driver reject this transaction's statements once the transaction has ended. Returns
 * false if the driver could not be patched.
 */
export async function confineToTransaction(transaction: object): Promise<boolean> {
  // Drizzle keeps the driver's transaction in its session.
  const { session } = transaction as { session?: { client?: Sql } }
  const sql: Sql = session?.client ?? transaction
  let isConfined = false
  const onexecute = (connection: Connection): boolean => {
    const { reserved } = connection
    if (!reserved || query === undefined) return true
    if (!known.has(connection)) check(connection)
    known.add(connection).add(reserved)
    transactionOf.set(query.handler, reserved)
    const { savepoint } = sql
    // Refuse new savepoints once the transaction has ended. Their queries would have a new
    // `handler`, so `check` could not trace them to this transaction.
    sql.savepoint &&= (...values) =>
      connection.reserved === reserved ? savepoint?.(...values) : Promise.reject(ended())
    isConfined = true
    return true
  }
  const query = sql.unsafe?.('SELECT', [], { onexecute })
  if (query !== undefined && transactionOf.has(query.handler)) return true
  await query
  return isConfined
}

function check(connection: Connection): void {
  const execute = connection.execute.bind(connection)
  connection.execute = (query) => {
    const { reserved } = connection
    const own = transactionOf.get(query.handler)
    if (own === undefined && reserved && known.has(reserved))
      transactionOf.set(query.handler, reserved)
    if (own === undefined || own === reserved) return execute(query)
    query.reject(ended())
    // Any other return value would tell the driver that the connection is full.
    return true
  }
}

function ended(): HearsayError {
  return new HearsayError(
    'ERR_LEASE_LOST',
    'The fenced transaction has ended, or lost its connection.',
  )
}
