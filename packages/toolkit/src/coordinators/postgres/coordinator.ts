import { checkOptionsOf } from '../../common/checks.ts'
import type { Coordinator } from '../../leases/coordinator.ts'
import { startEngine } from '../engine.ts'
import { checkLeaseMs } from '../records.ts'
import { Database } from './database.ts'
import { PostgresDiscovery } from './discovery.ts'
import { driverOptions, loadDriver } from './driver.ts'
import { PostgresLeases } from './leases.ts'
import { sweep } from './sweep.ts'

export interface PostgresOptions {
  /** How long a crashed holder keeps a lock or singleton: 1,000 to 3,600,000. Default 8,000. */
  readonly leaseMs?: number | undefined
}

export function postgresCoordinator(
  connection: unknown,
  options: PostgresOptions = {},
  importDriver?: () => Promise<unknown>,
): Coordinator {
  checkOptionsOf('postgres()', options, 'leaseMs')
  const { leaseMs = 8_000 } = options
  checkLeaseMs(leaseMs)
  // This stays in the closure, so that logging the coordinator does not show the password.
  const config = driverOptions(connection)
  return {
    name: 'PostgreSQL',
    connect: async (context) => {
      const database = new Database(await loadDriver(importDriver), config, context)
      return startEngine(
        {
          leases: new PostgresLeases(database, context.app, leaseMs),
          discovery: new PostgresDiscovery(database, context),
          verify: (signal) => database.query(() => ({ text: 'SELECT' }), signal),
          sweep: (signal) => sweep(database, signal),
          close: () => database.close(),
        },
        context,
      )
    },
  }
}
