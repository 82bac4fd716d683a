import type { KeyPage } from '../api/types.ts'

/** Comes after every other character. */
const last = '\u{10ffff}'

export interface Folders {
  readonly names: readonly string[]
  /** Whether the search stopped before the last key. */
  readonly mayHaveMore: boolean
}

/** The part of a key after the prefix, up to the next `/`, with the prefix. Undefined: there is none. */
function folderOf(key: string, prefix: string): string | undefined {
  const end = key.indexOf('/', prefix.length)
  return end < 0 ? undefined : key.slice(0, end + 1)
}

/**
 * The folders below a prefix. Each page begins after the folder in which the previous one ended.
 * @param limit bounds both the folders and the pages
 */
export async function foldersBelow(
  prefix: string,
  limit: number,
  pageAfter: (after: string | undefined) => Promise<KeyPage>,
): Promise<Folders> {
  const found = new Set<string>()
  let after: string | undefined
  let pages = 0
  do {
    const { entries, next } = await pageAfter(after)
    for (const name of entries.flatMap(({ key }) => folderOf(key, prefix) ?? [])) found.add(name)
    const folder = next === undefined ? undefined : folderOf(next, prefix)
    after = folder === undefined ? next : folder + last
  } while (after !== undefined && found.size <= limit && ++pages < limit)
  const mayHaveMore = after !== undefined || found.size > limit
  return { names: [...found].slice(0, limit), mayHaveMore }
}
