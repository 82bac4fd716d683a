import { calls } from '../common/calls.generated.ts'
import type { Coordinator } from '../leases/store/coordinator.ts'
import { type MongodbOptions, mongodbCoordinator } from './mongodb/coordinator.ts'

export type { MongodbOptions } from './mongodb/coordinator.ts'
export { fence, type Transaction } from './mongodb/fence.ts'

/**
 * Creates a coordinator that uses MongoDB to grant claims, locks and singletons, and to list the
 * processes.
 * @param connection A URL, or `{ url }` with further options of a `MongoClient`. hearsay opens its
 * own connections.
 * @throws HearsayError ERR_CONFIG, also if `connection` is undefined
 */
export function mongodb(
  connection: string | object | undefined,
  options: MongodbOptions = {},
): Coordinator {
  // This is the only import of mongodb that bundlers can see, so they include the driver only if
  // the application uses this entry point.
  const coordinator = mongodbCoordinator(connection, options ?? {}, () => import('mongodb'))
  calls.check('mongodb', arguments)
  return coordinator
}
