import type * as Host from 'next/dist/server/lib/incremental-cache/file-system-cache.js'
import { attempt } from '../support/attempt.ts'
import { EVERYTHING } from './everything.ts'

/** The prefix of a tag that stands for one entry of the cache. Next.js's tags never have it. */
const PREFIX = '\0key:'
/** Beyond this many characters of keys, all entries count as replaced. */
const MAX_CHARACTERS = 2 ** 20
const KEY_OVERHEAD = 64

export function isEntryTag(tag: string): boolean {
  return tag.startsWith(PREFIX)
}

/**
 * The entries of the cache that `res.revalidate()` has replaced in another process. That call uses
 * no tags. It requests the page with a secret header, and Next.js stores the result.
 */
export class ReplacedEntries {
  private readonly keys = new Set<string>()
  private characters = 0
  /** The entries that were stored up to this time count as replaced. */
  private allUpTo = Number.NEGATIVE_INFINITY
  /**
   * Whether the application calls `res.revalidate()`. If it does not, its pages of the Pages Router
   * may need data that only the build had, and must not be rendered again.
   */
  private isInUse = false
  private secret: string | undefined

  /** Notes that this process has stored an entry. Returns the tag to send to the others, if any. */
  stored(key: string, context: Host.Context): string | undefined {
    if (this.keys.delete(key)) this.characters -= KEY_OVERHEAD + key.length
    const given = context._requestHeaders?.['x-prerender-revalidate']
    if (given === undefined) return undefined
    this.secret ??= readSecret(context)
    if (given !== this.secret) return undefined
    this.isInUse = true
    return PREFIX + key
  }

  /** Records the tags that stand for entries, and returns the other tags. */
  receive(tags: readonly string[]): string[] {
    for (const tag of tags.filter(isEntryTag)) this.add(tag.slice(PREFIX.length))
    // `EVERYTHING` stands in for missed tags, but Next.js does not apply it to the Pages Router.
    if (this.isInUse && tags.includes(EVERYTHING)) this.replaceAll()
    return tags.filter((tag) => !isEntryTag(tag))
  }

  /** Returns the entry, or else what makes Next.js produce it again before it answers. */
  check(key: string, entry: Host.Entry | null | undefined): Host.Entry | null | undefined {
    if (!entry || !(this.keys.has(key) || entry.lastModified <= this.allUpTo)) return entry
    // A missing page could end in a 404, if its route has `fallback: false`.
    return entry.value?.kind === 'FETCH' ? null : { ...entry, lastModified: -1 }
  }

  private add(key: string): void {
    this.isInUse = true
    if (!this.keys.has(key)) this.characters += KEY_OVERHEAD + key.length
    this.keys.add(key)
    if (this.characters > MAX_CHARACTERS) this.replaceAll()
  }

  private replaceAll(): void {
    this.keys.clear()
    this.characters = 0
    this.allUpTo = Date.now()
  }
}

function readSecret({ fs, serverDistDir = '' }: Host.Context): string | undefined {
  return attempt(() => {
    const text = fs?.readFileSync(`${serverDistDir}/../prerender-manifest.json`, 'utf8') ?? ''
    return (JSON.parse(text) as { preview: { previewModeId: string } }).preview.previewModeId
  })
}
