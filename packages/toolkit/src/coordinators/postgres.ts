import { calls } from '../common/calls.generated.ts'
import type { Coordinator } from '../leases/store/coordinator.ts'
import { type PostgresOptions, postgresCoordinator } from './postgres/coordinator.ts'

export type { LibraryTransaction } from './database/libraries.ts'
export type { PostgresOptions } from './postgres/coordinator.ts'
export { type FenceOptions, fence, type Transaction } from './postgres/fence.ts'
export { schemaSql } from './postgres/schema.ts'

/**
 * Creates a coordinator that uses PostgreSQL to grant claims, locks and singletons, and to list the
 * processes.
 * @param connection A URL, or the options of a `pg.Client`. hearsay opens its own connections.
 * @throws HearsayError ERR_CONFIG, also if `connection` is undefined
 */
export function postgres(
  connection: string | object | undefined,
  options: PostgresOptions = {},
): Coordinator {
  // This is the only import of pg that bundlers can see, so they include the driver only if the
  // application uses this entry point.
  const coordinator = postgresCoordinator(
    connection,
    options ?? {},
    async () => (await import('pg')).default,
  )
  calls.check('postgres', arguments)
  return coordinator
}
