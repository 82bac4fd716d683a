import { calls } from '../common/calls.generated.ts'
import type { Coordinator } from '../leases/store/coordinator.ts'
import { type MysqlOptions, mysqlCoordinator } from './mysql/coordinator.ts'

export type { LibraryTransaction } from './database/libraries.ts'
export type { MysqlOptions } from './mysql/coordinator.ts'
export { type FenceOptions, fence, type Transaction } from './mysql/fence.ts'
export { schemaSql } from './mysql/schema.ts'

/**
 * Lets MySQL or MariaDB decide on claims, locks and singletons, and list the processes.
 * @param connection A URL, or the options of mysql2's `createConnection`. hearsay opens connections of
 * its own.
 * @throws HearsayError ERR_CONFIG, also if `connection` is undefined
 */
export function mysql(
  connection: string | object | undefined,
  options: MysqlOptions = {},
): Coordinator {
  // Only this entry point names mysql2 in a way that makes a bundler include it.
  const coordinator = mysqlCoordinator(
    connection,
    options,
    async () => (await import('mysql2')).default,
  )
  calls.check('mysql', arguments)
  return coordinator
}
