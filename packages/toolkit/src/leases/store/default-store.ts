import type { Coordinator } from './coordinator.ts'

/** The store of a process that has no coordinator. It is left alone until the first claim or lease. */
export interface DefaultStore {
  readonly coordinator: Coordinator
  /** Is equal for the processes that can share this store. */
  readonly place: string
}
