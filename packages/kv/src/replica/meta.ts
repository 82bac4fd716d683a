import { ByteReader, ByteWriter } from '@hearsay/memberlist/wire'
import { type Field, uint } from '../wire/fields.ts'
import { decodeFormat1Vector } from '../wire/format-1.ts'
import { history as historyField } from '../wire/history.ts'
import { type StoreMemory, storeMemory } from '../wire/store-memory.ts'
import { type UnfinishedCopy, unfinishedCopy } from '../wire/unfinished-copy.ts'
import type { OriginHistory, ReplicaHistory } from './history.ts'

const VERSION = 1
const timeField = uint()

export interface ReplicaMeta {
  /** See `ReplicaState.discardedUntil`. */
  readonly discardedUntil: number
  readonly history: readonly OriginHistory[]
  readonly copy?: UnfinishedCopy | undefined
  readonly stores?: StoreMemory | undefined
}

export type MetaRecord = readonly [name: string, record: Uint8Array | undefined]

/**
 * The layout of the stored metadata records:
 *
 *     time      version u8 = 1 | discardedUntil uint
 *     history   version u8 = 1 | history, as in a message
 *     copy      version u8 = 1 | unfinishedCopy, only while there is one
 *     stores    version u8 = 1 | storeMemory
 */
function encode<Value>(name: string, field: Field<Value>, value: Value, bytes = 1_024): MetaRecord {
  const writer = new ByteWriter(bytes)
  writer.byte(VERSION)
  field.write(writer, value)
  return [name, writer.take()]
}

export function encodeTime(discardedUntil: number): MetaRecord {
  return encode('time', timeField, Math.floor(discardedUntil), 16)
}

export function encodeHistory(history: ReplicaHistory): MetaRecord {
  return encode('history', historyField, history.list(), 64 + history.size * 16)
}

export function encodeCopy(copy: UnfinishedCopy): MetaRecord {
  if (copy.sources.length + copy.inherited.length === 0) return ['copy', undefined]
  return encode('copy', unfinishedCopy, copy)
}

export function encodeStores(memory: StoreMemory): MetaRecord {
  return encode('stores', storeMemory, memory)
}

/**
 * Decodes the stored metadata, or returns undefined if it is malformed. An empty storage gives the
 * metadata of a new replica.
 */
export function decodeMeta(
  read: (name: string) => Uint8Array | undefined,
): ReplicaMeta | undefined {
  const vector = read('history') === undefined ? read('vector') : undefined
  if (vector !== undefined) {
    const received = decodeFormat1Vector(vector)
    return received && { discardedUntil: 0, history: received }
  }
  const time = new ByteReader(read('time') ?? Uint8Array.of(VERSION, 0))
  const history = new ByteReader(read('history') ?? Uint8Array.of(VERSION, 0))
  const copy = new ByteReader(read('copy') ?? Uint8Array.of(VERSION, 0, 0))
  const stores = new ByteReader(read('stores') ?? Uint8Array.of(VERSION, 0, 0))
  const readers = [time, history, copy, stores]
  if (readers.some((reader) => reader.byte() !== VERSION)) return undefined
  const meta = {
    discardedUntil: timeField.read(time),
    history: historyField.read(history),
    copy: unfinishedCopy.read(copy),
    stores: storeMemory.read(stores),
  }
  return readers.some(({ failed }) => failed) ? undefined : meta
}
