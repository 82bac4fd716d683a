import type { Bytes } from '../api/types.ts'
import { shownBytes } from './bytes.ts'
import { objectOf } from './json.ts'

/** Formats a member's metadata on one line. */
export function metadataLine(meta: Bytes): string {
  const text = shownBytes(meta)
  return (
    pairsOf(text)
      ?.map((pair) => pair.join('='))
      .join(' ') ?? text
  )
}

/**
 * Parses metadata into name/value pairs. Two forms are recognized: a JSON object, and `name=value`
 * items separated by white space, commas or semicolons. Returns undefined for any other text.
 */
export function pairsOf(text: string): readonly (readonly [string, string])[] | undefined {
  const fromJson = flatObject(text)
  if (fromJson !== undefined) return fromJson
  const parts = text.split(/[\s,;]+/).filter(Boolean)
  const pairs = parts.map((part) => /^([^=]+)=(.*)$/s.exec(part))
  if (parts.length === 0 || pairs.includes(null)) return undefined
  return pairs.map((found) => [found?.[1] ?? '', found?.[2] ?? ''] as const)
}

function flatObject(text: string): (readonly [string, string])[] | undefined {
  const object = objectOf(text)
  if (object === undefined) return undefined
  return Object.entries(object).map(([name, value]) => [
    name,
    typeof value === 'string' ? value : JSON.stringify(value),
  ])
}
