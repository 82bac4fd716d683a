import { textFromBytes } from '@hearsay/memberlist'
import { asText, encode, fieldsOf, orUndefined } from './msgpack.ts'

const TAGS = 0xff

export type Tags = Readonly<Record<string, string>>

/** The metadata of a member with these tags. */
export function encodeTags(tags: Tags): Uint8Array {
  return encode(TAGS, tags)
}

/**
 * The tags in a member's metadata, or undefined if they are malformed. As in Serf, metadata without
 * the marker of tags is the value of the tag `role`.
 */
export const decodeTags = orUndefined((meta): Tags => {
  if (meta.length === 0) return {}
  if (meta[0] !== TAGS) return { role: textFromBytes(meta) }
  return Object.fromEntries([...fieldsOf(TAGS, meta)].map(([name, value]) => [name, asText(value)]))
})
