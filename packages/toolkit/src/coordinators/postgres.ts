import { calls } from '../common/calls.generated.ts'
import type { Coordinator } from '../leases/store/coordinator.ts'
import { type PostgresOptions, postgresCoordinator } from './postgres/coordinator.ts'

export type { LibraryTransaction } from './database/libraries.ts'
export type { PostgresOptions } from './postgres/coordinator.ts'
export { type FenceOptions, fence, type Transaction } from './postgres/fence.ts'
export { schemaSql } from './postgres/schema.ts'

/**
 * Lets PostgreSQL decide on claims, locks and singletons, and list the processes.
 * @param connection A URL, or the options of a `pg.Client`. hearsay opens connections of its own.
 * @throws HearsayError ERR_CONFIG, also if `connection` is undefined
 */
export function postgres(
  connection: string | object | undefined,
  options: PostgresOptions = {},
): Coordinator {
  // Only this entry point names pg in a way that makes a bundler include it.
  const coordinator = postgresCoordinator(
    connection,
    options,
    async () => (await import('pg')).default,
  )
  calls.check('postgres', arguments)
  return coordinator
}
