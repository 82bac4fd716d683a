import { calls } from '../common/calls.generated.ts'
import type { Coordinator } from '../leases/store/coordinator.ts'
import { type MongodbOptions, mongodbCoordinator } from './mongodb/coordinator.ts'

export type { MongodbOptions } from './mongodb/coordinator.ts'
export { fence, type Transaction } from './mongodb/fence.ts'

/**
 * Lets MongoDB decide on claims, locks and singletons, and list the processes.
 * @param connection A URL, or `{ url }` with further options of a `MongoClient`. hearsay opens
 * connections of its own.
 * @throws HearsayError ERR_CONFIG, also if `connection` is undefined
 */
export function mongodb(
  connection: string | object | undefined,
  options: MongodbOptions = {},
): Coordinator {
  // Only this entry point names mongodb in a way that makes a bundler include it.
  const coordinator = mongodbCoordinator(connection, options, () => import('mongodb'))
  calls.check('mongodb', arguments)
  return coordinator
}
