// `res.revalidate()` uses no tags. It requests the page with a secret header, and Next.js stores the
// result. The rule is that once the news has arrived, each answer of a process is one that a single
// server could have given:
//
// - After a render that succeeds, that server has the new page, whatever happens to the page's
//   source. So the other processes copy the page, and do not render it.
// - After a render that fails, that server serves the last good page, and tries again in the
//   background. So the other processes treat their page as stale. They also do so if no process has
//   a copy for them, as after a deploy.
// - A render that began before the news never replaces a page that the news has brought.

import { detached } from '@hearsay/memberlist/internal'
import type * as Host from 'next/dist/server/lib/incremental-cache/file-system-cache.js'
import { onceEach } from '../../common/once-each.ts'
import type { ClusterNode } from '../../node/node.ts'
import { type Build, readBuild } from './build.ts'
import { Copies } from './copies.ts'
import { EVERYTHING } from './everything.ts'
import { pathOf, setLifetime, staleEntry } from './lifetimes.ts'

/** The prefixes of the tags that stand for one entry of the cache. Next.js's tags have neither. */
const REPLACED = '\0key:'
const STALE = '\0stale:'
/** Beyond this many characters of keys, the oldest keys are forgotten. */
const MAX_CHARACTERS = 2 ** 20
const KEY_OVERHEAD = 64
/** A new process may hear of thousands of older pages. It copies each only when it is visited. */
const RECENT_MS = 60_000
const NEVER = Number.NEGATIVE_INFINITY

export function isEntryTag(tag: string): boolean {
  return tag.startsWith(REPLACED) || tag.startsWith(STALE)
}

/** Next.js's own cache in this process. */
export interface LocalCache {
  /** The context of a recent request. */
  context(): Host.Context
  set(key: string, value: Host.Value, options: Host.SetOptions): Promise<void>
}

/** One request's use of the cache. */
export interface Visit {
  readonly context: Host.Context
  /** What the request has read for each key. A render follows a read, and ends in a write. */
  readonly reads: Map<string, Read>
}

interface Read {
  readonly value: Host.Value | undefined
  readonly changes: number | undefined
  /** The version of the render, if the request is from `res.revalidate()`. */
  readonly version: number | undefined
}

interface Replacement {
  /** When the newest successful render began. */
  version: number
  /** When the newest render began that may have left no new entry. */
  staleAt: number
  /** Counts the news and the copies, so that a render can tell that it has been overtaken. */
  changes: number
  isOutdated: boolean
  isCopyWanted?: boolean
  copying?: Promise<void>
  /** When the original of our copy was stored. The copy expires at the same time. */
  storedAt?: number | undefined
  /** When our copy becomes stale, if this release of Next.js cannot be told its lifetime. */
  freshUntil?: number | undefined
  /**
   * The version of a `res.revalidate()` that is waiting in this process. If another request is
   * already rendering the page, Next.js uses that request's result.
   */
  asked?: number | undefined
}

/** The entries of the cache that `res.revalidate()` has replaced, in any process. */
export class ReplacedEntries {
  private readonly cache: LocalCache
  private readonly announce: (tag: string, at: number) => Promise<void>
  private readonly now: () => number
  private readonly copies: Copies
  private readonly keys = new Map<string, Replacement>()
  private characters = 0
  /** The entries that were stored up to this time count as outdated. */
  private allUpTo = NEVER
  private knownBuild: Build | undefined
  /** Logs each reason only once, because any visitor can send the header of `res.revalidate()`. */
  private readonly reportLocal = onceEach((reason) =>
    console.error(
      `hearsay: res.revalidate() may reach only this process. The cache handler cannot recognize it, because ${reason}. If you have upgraded Next.js, upgrade hearsay too.`,
    ),
  )

  constructor(node: ClusterNode, cache: LocalCache, announce: ReplacedEntries['announce']) {
    this.cache = cache
    this.announce = announce
    // Next.js aborts a prerender that reads the clock.
    this.now = () => detached(() => node.clock.wallNow())
    this.copies = new Copies(node, () => this.build()?.id)
  }

  /** Records the tags that stand for entries, and returns the other tags. */
  receive(tags: readonly string[], at = NEVER): string[] {
    const others = tags.filter((tag) => !isEntryTag(tag))
    for (const tag of tags.filter(isEntryTag)) this.hear(tag, at)
    if (others.length > 0) this.tagsChanged()
    // `EVERYTHING` stands in for missed tags, but Next.js does not apply it to the Pages Router.
    // Without `res.revalidate()`, those pages may need data that only the build had.
    if (this.keys.size > 0 && others.includes(EVERYTHING)) this.outdateAll()
    return others
  }

  tagsChanged(): void {
    this.copies.dropTagged()
  }

  /** Returns the entry that `load` reads from Next.js's cache, in the state that the news demands. */
  async get(visit: Visit, key: string, load: () => Promise<Host.Found>): Promise<Host.Found> {
    await this.copy(key)
    const version = this.isOnDemand(visit) ? this.nextVersion(key) : undefined
    if (version !== undefined) this.of(key).asked = version
    const {
      changes,
      isOutdated = false,
      storedAt = Infinity,
      freshUntil,
    } = this.keys.get(key) ?? {}
    let entry = await load()
    // For a page that the build did not find, Next.js would make up a fresh entry and store it.
    const isAffected = isOutdated || version !== undefined || this.allUpTo > NEVER
    if (isAffected && this.build()?.notFound.has(pathOf(key))) {
      entry ??= { value: null, lastModified: 1 }
    }
    visit.reads.set(key, { value: entry?.value, changes, version })
    if (!entry) {
      // Without an entry, Next.js stores nothing if the render fails or `onlyGenerated` skips it.
      if (version !== undefined && key.startsWith('/')) await this.announce(STALE + key, version)
      return entry
    }
    const isExpired = freshUntil !== undefined && freshUntil < this.now()
    if (isOutdated || isExpired || entry.lastModified <= this.allUpTo) return staleEntry(key, entry)
    return storedAt < entry.lastModified ? { ...entry, lastModified: storedAt } : entry
  }

  /** Stores the result of a render, and announces it if `res.revalidate()` has asked for it. */
  async set(...given: Parameters<ReplacedEntries['write']>): Promise<void> {
    await this.write(...given)
    // Next.js also uses this render for a `res.revalidate()` that has arrived during the write.
    if (this.keys.get(given[1])?.asked !== undefined) await this.write(...given)
  }

  private async write(
    visit: Visit,
    key: string,
    { value, options }: { value: Host.Value; options: Host.SetOptions },
    store: () => Promise<void>,
  ): Promise<void> {
    const read = visit.reads.get(key)
    const asked = this.isOnDemand(visit)
      ? (read?.version ?? this.nextVersion(key))
      : this.keys.get(key)?.asked
    const known = asked === undefined ? this.keys.get(key) : this.of(key)
    if (known === undefined) return await store()
    known.asked = undefined
    // A visitor's render may have taken this version, and the others may hand out copies of that.
    const version = asked === known.version ? asked + 1 : asked
    // After a failed render, Next.js stores the very value that it has read.
    const isNew = version !== undefined && value !== read?.value
    const isOvertaken = isNew
      ? version < known.version
      : read !== undefined && (read.changes ?? 0) !== known.changes
    if (isNew && !isOvertaken) {
      known.version = version
      known.changes++
      known.isCopyWanted = false
      this.copies.hold(key, { value, options, version, storedAt: this.now() })
    }
    if (!isOvertaken) {
      known.isOutdated = isNew && known.staleAt > version
      known.storedAt = undefined
      known.freshUntil = undefined
      await store()
    }
    if (version === undefined || version < known.version) return
    if (!isNew) known.staleAt = Math.max(known.staleAt, version)
    await this.announce((isNew ? REPLACED : STALE) + key, version)
  }

  private hear(tag: string, at: number): void {
    const key = tag.slice(tag.indexOf(':') + 1)
    const known = this.of(key)
    const isStale = tag.startsWith(STALE)
    if (isStale ? at <= known.version : at < known.version) return
    known.changes++
    known.isOutdated = true
    if (isStale) known.staleAt = Math.max(known.staleAt, at)
    else Object.assign(known, { version: at, isCopyWanted: true })
    // Copy at once, because the process that has rendered the page may exit before the next visit.
    if (this.now() - at < RECENT_MS) void this.copy(key)
  }

  /** Resolves when this process has the newest copy of an entry, or has failed to get it. */
  private copy(key: string): Promise<void> | undefined {
    const known = this.keys.get(key)
    if (known?.isCopyWanted === true) {
      known.isCopyWanted = false
      // Wait for the previous copy, so that two copies never write the same files at once.
      const { copying } = known
      known.copying = detached(() => this.storeCopy(key, known, copying).catch(console.error))
    }
    return known?.copying
  }

  private async storeCopy(key: string, known: Replacement, before?: Promise<void>): Promise<void> {
    const [copy] = await Promise.all([this.copies.fetch(key, known.version), before])
    if (copy === undefined || copy.version < known.version) return
    const { value, options, version, storedAt } = copy
    known.changes++
    const isSet = options.cacheControl !== undefined && setLifetime(key, options.cacheControl)
    // Fetched data carries its own lifetime.
    const seconds =
      !isSet && value?.kind !== 'FETCH' && (options.cacheControl ?? options).revalidate
    const freshUntil = typeof seconds === 'number' ? storedAt + 1_000 * seconds : undefined
    Object.assign(known, { version, storedAt, freshUntil, isOutdated: known.staleAt > version })
    this.copies.hold(key, copy)
    await this.cache.set(key, value, options)
  }

  /** Returns the current time, or a later one if another process's clock is ahead. */
  private nextVersion(key: string): number {
    const { version, staleAt } = this.of(key)
    return Math.max(this.now(), version + 1, staleAt + 1)
  }

  private of(key: string): Replacement {
    let known = this.keys.get(key)
    if (!this.keys.delete(key)) this.characters += KEY_OVERHEAD + key.length
    for (const [oldest, { isOutdated }] of this.keys) {
      if (this.characters <= MAX_CHARACTERS) break
      this.keys.delete(oldest)
      this.characters -= KEY_OVERHEAD + oldest.length
      if (isOutdated) this.outdateAll()
    }
    known ??= { version: NEVER, staleAt: NEVER, changes: 0, isOutdated: false }
    this.keys.set(key, known)
    return known
  }

  private outdateAll(): void {
    this.allUpTo = this.now()
    this.copies.dropAll()
  }

  private isOnDemand({ context: { dev, _requestHeaders: headers } }: Visit): boolean {
    const given = headers?.['x-prerender-revalidate']
    // `next dev` has no build, and renders each page anew for every visit.
    if (dev === true || (headers !== undefined && given === undefined)) return false
    const secret = this.build()?.secret
    if (headers === undefined) this.reportLocal('Next.js does not show it the headers of requests')
    else if (secret === undefined) this.reportLocal("it cannot read the build's secret")
    else if (given !== secret) this.reportLocal("a request did not have this build's secret")
    else return true
    return false
  }

  private build(): Build | undefined {
    this.knownBuild ??= readBuild(this.cache.context())
    return this.knownBuild
  }
}
