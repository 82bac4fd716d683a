import type { Discovery } from '../discovery/discovery.ts'
import type { LeaseStore } from './lease-store.ts'

/** An engine outside the cluster that decides on claims and leases, and lists the processes. */
export interface Coordinator {
  /** Names the engine in messages, such as "PostgreSQL". It holds no secret. */
  readonly name: string
  /**
   * Settles within two seconds. It rejects only for a mistake that waiting cannot fix, such as a
   * wrong password. If the engine is merely away it resolves, and later calls connect again.
   */
  connect(context: CoordinatorContext): Promise<CoordinatorConnection>
}

export interface CoordinatorContext {
  /** Applications that share an engine are kept apart by this name. */
  readonly app: string
  warn(text: string): void
}

/** An open connection does not keep the process alive. */
export interface CoordinatorConnection {
  readonly leases: LeaseStore
  readonly discovery: Discovery
  close(): Promise<void>
}
