// Converts a replica's writes into the entries and changes that users see.

import { ownBuffer } from '@hearsay/memberlist/internal'
import { type PackedValue, unpack, versionText, type Write } from '../replica/write.ts'
import type { Entry } from '../store.ts'
import { putOf } from '../watching/change-log.ts'
import type { ChangeWithoutCursor, LazyPut } from '../watching/stored-change.ts'

type EntryWith<Value> = Omit<Entry, 'value'> & { readonly value: Value }

export type PackedEntry = EntryWith<PackedValue>

const nothing = new Uint8Array(0)

/** Returns an entry that the application owns. */
export function entryOf(write: Write): Entry {
  return entryWith(write, ownBuffer(write.value ?? nothing))
}

/** Returns an entry whose value may be the replica's own. */
export function sharedEntryOf(write: Write): Entry {
  return entryWith(write, unpack(write.packedValue ?? nothing))
}

export function packedEntryOf(write: Write): PackedEntry {
  return entryWith(write, write.packedValue ?? nothing)
}

export class WrittenPut implements LazyPut {
  readonly type = 'lazy'
  readonly key: string
  /** The value is saved here, because a `Write` drops its value when it is replaced or expires. */
  readonly value: PackedValue
  private readonly write: Write

  constructor(write: Write) {
    this.key = write.key
    this.value = write.packedValue ?? nothing
    this.write = write
  }

  build(): ChangeWithoutCursor {
    return putOf(entryWith(this.write, unpack(this.value)))
  }
}

function entryWith<Value>(write: Write, value: Value): EntryWith<Value> {
  const { key, ms, origin, expiresAt } = write
  const entry = { key, value, version: versionText(write), origin: origin.name, modifiedAt: ms }
  return expiresAt > 0 ? Object.assign(entry, { expiresAt }) : entry
}
