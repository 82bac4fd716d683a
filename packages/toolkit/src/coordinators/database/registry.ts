import { hash, randomUUID } from 'node:crypto'
import type { StoreRegistry } from '../../leases/store/coordinator.ts'

interface RecordRow {
  /**
   * The values that identify the store: the record's random id, and values such as the database's
   * name, which differ if the tables were cloned on the same server.
   */
  readonly identity: readonly string[]
  readonly location: string
  readonly isEstablished: boolean
}

/**
 * Access to the application's store record: the single row that identifies this database as its
 * lease store.
 */
export interface RecordTable extends Omit<StoreRegistry, 'read'> {
  find(signal: AbortSignal): Promise<RecordRow | undefined>
  /** Creates the record, unless it already exists. */
  create(random: string, signal: AbortSignal): Promise<unknown>
}

export function registryOf(table: RecordTable): StoreRegistry {
  const read: StoreRegistry['read'] = async (signal) => {
    const row = await table.find(signal)
    if (row === undefined) return await table.create(randomUUID(), signal).then(() => read(signal))
    const { identity, location, isEstablished } = row
    const id = hash('sha256', identity.join(), 'hex').slice(0, 12)
    return { id, location, isEstablished }
  }
  return {
    read,
    setEstablished: (isEstablished, signal) => table.setEstablished(isEstablished, signal),
  }
}
