import { HearsayError } from '../common/errors.ts'
import type { Coordinator } from '../leases/store/coordinator.ts'

/**
 * The coordinator that HEARSAY_COORDINATOR, or text in the option `coordinator`, names. Only that one is loaded.
 * @throws HearsayError ERR_CONFIG
 */
export async function coordinatorFrom(text: string): Promise<Coordinator> {
  if (/^postgres(?:ql)?:/i.test(text)) {
    const { postgresCoordinator } = await import('./postgres/coordinator.ts')
    return postgresCoordinator(text)
  }
  if (/^(?:mysql|mariadb):/i.test(text)) {
    const { mysqlCoordinator } = await import('./mysql/coordinator.ts')
    return mysqlCoordinator(text)
  }
  if (/^mongodb(?:\+srv)?:/i.test(text)) {
    const { mongodbCoordinator } = await import('./mongodb/coordinator.ts')
    return mongodbCoordinator(text)
  }
  const match = /^kubernetes(?::(?:\/\/)?([^:@]+))?$/i.exec(text)
  if (match !== null) {
    const { kubernetes } = await import('./kubernetes.ts')
    return kubernetes({ service: match[1] })
  }
  // The text is not repeated, because it may hold a password.
  throw new HearsayError(
    'ERR_CONFIG',
    'The coordinator (HEARSAY_COORDINATOR) must be a postgres://, mysql:// or mongodb:// URL, "kubernetes" or "kubernetes:SERVICE".',
  )
}
