import { namedFileCoordinator } from '../../../packages/toolkit/src/coordinators/sqlite/coordinator.ts'
import type { Coordinator } from '../../../packages/toolkit/src/leases/store/coordinator.ts'
import { coordinatorAt } from './clients.ts'

/** Like `coordinatorAt`, but also for a SQLite file, which has no entry point and no options. */
export function engineAt(url: string, options: { leaseMs?: number } = {}): Coordinator {
  if (!url.startsWith('sqlite:')) return coordinatorAt(url, options)
  const file = namedFileCoordinator(url)
  const connect: Coordinator['connect'] = (context) =>
    file.connect({ ...context, leaseMs: options.leaseMs ?? context.leaseMs })
  return { ...file, connect }
}
