import { parseJsonInput, splitPairs } from '@hearsay/input'
import { textFromBytes } from '@hearsay/memberlist'
import { decodeTags, type Tags } from '@hearsay/serf'
import { usageFailure } from '../failure.ts'
import { readPairs } from './agent-flags.ts'
import { texts } from './file.ts'
import { readGiven } from './refusal.ts'

/** The first byte of tags in Serf's own encoding. */
const TAGS_MARKER = 0xff

const source = 'The metadata'

/**
 * Reads Serf tags in Serf's own encoding, or in a form that the setting `meta` takes: KEY=VALUE
 * pairs, or JSON as in the configuration file. As in Serf, a name ends at the first `=`, and a text
 * without one becomes the tag `role`.
 * @throws if the metadata begins like JSON or like Serf's encoding, but is invalid
 */
export function readTags(meta: Uint8Array, split = splitPairs): Tags {
  if (meta.length === 0 || meta[0] === TAGS_MARKER) {
    const tags = decodeTags(meta)
    if (tags !== undefined) return tags
    throw usageFailure(
      `${source} begins with the byte 0xff, but is not in Serf's encoding of tags.`,
    )
  }
  const text = textFromBytes(meta)
  const isJson = /^\s*(\{|\[\s*["{\]]|"([^"\\]|\\.)*"\s*$)/.test(text)
  return isJson ? tagsOfJson(parseJsonInput(text, source)) : tagsOfTexts(split(text), text)
}

/** Like `readTags`, for the setting `meta`, whose list was split already. */
export function configuredTags(meta: Uint8Array): Tags {
  return readTags(meta, (text) => [text])
}

function tagsOfJson(json: unknown): Tags {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    const given = texts(source, 'meta', json)
    return given.length === 0 ? {} : tagsOfTexts(given, given[0])
  }
  // The names are not read as pairs, because a tag's name may have any characters.
  return Object.fromEntries(
    Object.entries(json).map(([name, value]) => [name, texts(source, name, value).join(',')]),
  )
}

function tagsOfTexts(given: readonly string[], role: string): Tags {
  const pairs = readGiven(source, () => readPairs(given))
  return pairs !== undefined && given.length > 0 ? pairs : { role }
}
