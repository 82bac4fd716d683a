import { calls } from '../common/calls.generated.ts'
import type { Coordinator } from '../leases/store/coordinator.ts'
import { type MysqlOptions, mysqlCoordinator } from './mysql/coordinator.ts'

export type { LibraryTransaction } from './database/libraries.ts'
export type { MysqlOptions } from './mysql/coordinator.ts'
export { type FenceOptions, fence, type Transaction } from './mysql/fence.ts'
export { schemaSql } from './mysql/schema.ts'

/**
 * Creates a coordinator that uses MySQL or MariaDB to grant claims, locks and singletons, and to
 * list the processes.
 * @param connection A URL, or the options of mysql2's `createConnection`. hearsay opens its own
 * connections.
 * @throws HearsayError ERR_CONFIG, also if `connection` is undefined
 */
export function mysql(
  connection: string | object | undefined,
  options: MysqlOptions = {},
): Coordinator {
  // This is the only import of mysql2 that bundlers can see, so they include the driver only if the
  // application uses this entry point.
  const coordinator = mysqlCoordinator(
    connection,
    options ?? {},
    async () => (await import('mysql2')).default,
  )
  calls.check('mysql', arguments)
  return coordinator
}
