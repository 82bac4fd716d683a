// Decoders for storage format 1, which `driver/migration.ts` rewrites in the current format.
import { ByteReader } from '@hearsay/memberlist/wire'
import { kvLimits } from '../limits.ts'
import type { OriginHistory } from '../replica/history.ts'
import type { Write } from '../replica/write.ts'
import { list, record, text, uint } from './fields.ts'
import { ranges } from './history.ts'
import { DELETE, EXPIRES, OriginTable, originId, readWrite, VALUE } from './write.ts'

/** The names of the meta records that only format 1 has. */
export const FORMAT_1_META = ['self', 'vector'] as const

const MAX_RANGES = 4_096

/**
 * Maps the flags of format 1 to the current flags. The other fields of a record are the same in
 * both formats.
 */
const currentFlags = new Map([
  [0, VALUE],
  [1, DELETE],
  [4, EXPIRES | VALUE],
  [6, EXPIRES],
])

/**
 * Decodes a record of format 1, or returns undefined. Call it only after `decodeRecord` has failed,
 * because both formats begin with the same version byte.
 *
 * `decodeRecord` cannot misread a record of format 1. A delete is encoded identically in both
 * formats. Any other record fails to decode there, because its flags stand for different fields.
 */
export function decodeFormat1Record(bytes: Uint8Array): Write | undefined {
  const reader = new ByteReader(bytes)
  const flags = reader.byte() === 1 ? currentFlags.get(reader.byte()) : undefined
  if (flags === undefined) return undefined
  const write = readWrite(reader, new OriginTable(), flags)
  return reader.left > 0 ? undefined : write
}

/**
 * Decodes format 1's version vector, which lists the writes that the replica has received, as the
 * history does today.
 */
export function decodeFormat1Vector(bytes: Uint8Array): OriginHistory[] | undefined {
  const name = text(kvLimits.nameBytes)
  const vector = list(record({ originId, name, purged: uint(), numbers: ranges(MAX_RANGES) }))
  const reader = new ByteReader(bytes)
  if (reader.byte() !== 1) return undefined
  const origins = vector.read(reader)
  return reader.failed ? undefined : origins
}
