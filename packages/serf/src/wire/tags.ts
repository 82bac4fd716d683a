import { textFromBytes } from '@hearsay/memberlist'
import { ownBuffer } from '@hearsay/memberlist/wire'
import { asText, encode, fieldsOf, orUndefined } from './msgpack.ts'

const TAGS = 0xff

export type Tags = Readonly<Record<string, string>>

/** Encodes tags as the metadata of a member. */
export function encodeTags(tags: Tags): Buffer {
  return ownBuffer(encode(TAGS, tags))
}

/**
 * Decodes the tags in a member's metadata, or returns undefined if they are malformed. Empty
 * metadata has no tags. As in Serf, any other metadata that does not begin with the marker byte
 * 0xff is read as the value of the tag `role`.
 */
export const decodeTags = orUndefined((meta): Tags => {
  if (meta.length === 0) return {}
  if (meta[0] !== TAGS) return { role: textFromBytes(meta) }
  return Object.fromEntries([...fieldsOf(TAGS, meta)].map(([name, value]) => [name, asText(value)]))
})
