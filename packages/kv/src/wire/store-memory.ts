import { kvLimits } from '../limits.ts'
import { list, record, text, type ValueOf } from './fields.ts'

const name = text(kvLimits.nameBytes)

/** The other stores that a store with a disk remembers, and the label of their cluster. */
export const storeMemory = record({ label: name, stores: list(record({ name, address: name }), 2) })

export type StoreMemory = ValueOf<typeof storeMemory>
