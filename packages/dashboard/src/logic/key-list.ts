import type { KeyPage } from '../api/types.ts'

/** The highest Unicode code point, which sorts after every other character. */
const last = '\u{10ffff}'

/** The toolkit's own maps are named `hearsay:…`, and the store has map names percent-encoded. */
export const recordsPrefix = 'hearsay%3A'

/**
 * Removes the toolkit's own records from a page of keys. If the page ends among them, the next page
 * begins after the last record.
 */
export function withoutRecords<Page extends KeyPage>(page: Page): Page {
  return {
    ...page,
    entries: page.entries.filter(({ key }) => !key.startsWith(recordsPrefix)),
    ...(page.next?.startsWith(recordsPrefix) === true && { next: recordsPrefix + last }),
  }
}

export interface Folders {
  readonly names: readonly string[]
  /** Whether the limit was reached, so that there may be more folders than `names` lists. */
  readonly mayHaveMore: boolean
}

/**
 * Returns a key up to and including the first `/` after the prefix, or undefined if there is no
 * such `/`.
 */
function folderOf(key: string, prefix: string): string | undefined {
  const end = key.indexOf('/', prefix.length)
  return end < 0 ? undefined : key.slice(0, end + 1)
}

/**
 * Lists the folders below a prefix, by reading pages of keys. If a page ends inside a folder, the
 * next page skips the remaining keys of that folder.
 * @param limit the maximum number of folders, and also of pages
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
