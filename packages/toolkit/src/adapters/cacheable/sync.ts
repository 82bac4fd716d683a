import type { Cacheable, CacheableSyncItem } from 'cacheable'
import type { Cluster } from '../../cluster.ts'
import { fields, integer, list, optional, text } from '../../common/shapes.ts'
import { Relay } from '../channel/relay.ts'
import { internalsOf } from '../support/internals.ts'
import type { AdapterOptions } from '../support/options.ts'
import { Stamps } from './stamps.ts'

interface SyncMessage extends CacheableSyncItem {
  readonly event: string
  readonly namespace: string
  readonly stamp?: number
  /** The tags of the value that is set, or the tags that are invalidated. */
  readonly tags?: string[] | undefined
}

const SET = 'cache:set'
export const DELETE = 'cache:delete'
export const CLEAR = 'cache:clear'
export const INVALIDATE = 'cache:invalidate'
/** The key in the messages that concern many keys. */
const MANY = '\0'

const isValid = fields<{ stamp: number; tags?: string[] | undefined }>({
  stamp: integer,
  tags: optional(list(text)),
})

/** Sends the changes of one cache to the other processes, and applies their changes to it. */
export class CacheSync {
  /**
   * The keys of the running deletions that the cache has not reported yet. Before version 4,
   * cacheable reports a deletion only if it has found the key.
   */
  readonly unreported = new Set<string>()
  private readonly cache: Cacheable
  private readonly relay: Relay<SyncMessage>
  /** Invalidates tags in this cache alone. */
  private readonly invalidate: (tags: string[]) => Promise<unknown>
  /**
   * The latest pending write of each key. Writes are chained because the storage needs longer for a
   * set than for a delete, so they could otherwise finish out of order.
   */
  private readonly writing = new Map<string, Promise<unknown>>()
  /**
   * The stamps of the latest `clear` and the latest invalidation of tags. A value that was set
   * before them, but arrives after them, must not be stored.
   */
  private readonly sweptAt = { [CLEAR]: 0, [INVALIDATE]: 0 }

  constructor(cache: Cacheable, { cluster }: AdapterOptions) {
    this.cache = cache
    // An earlier `inStep` may have wrapped the method, which would send each invalidation back.
    const unwrapped = Object.getPrototypeOf(cache.tags) as Cacheable['tags']
    this.invalidate = unwrapped.invalidateTags.bind(cache.tags)
    this.relay = new Relay('cacheable', {
      cluster,
      receive: (message, joined) => this.receive(message, joined),
      prepare: (message, joined) => this.stamp(message, joined),
      // If the new value cannot be sent, the other processes must at least delete the old value.
      fallback: (message) => {
        const event = message.key === MANY ? CLEAR : DELETE
        return { ...message, event, value: undefined, tags: undefined }
      },
      missed: () => void this.afterWrites(() => cache.primary.clear()),
    })
  }

  /** Whether the cache keeps tags in its own memory. A secondary store shares them by itself. */
  get hasOwnTags(): boolean {
    return this.cache.tags.enabled && this.cache.secondary === undefined
  }

  async publish(event: string, item: CacheableSyncItem): Promise<void> {
    if (event === DELETE) this.unreported.delete(item.key)
    const tags = event === SET && this.hasOwnTags && (await this.cache.tags.getTags(item.key))
    await this.relay.publish({ ...item, ...(tags && { tags }), event, namespace: this.scope })
    await this.writing.get(item.key)
  }

  /** Tells the other caches of a `clear` or an invalidation of tags. */
  async publishSweep(event: string, tags?: string[]): Promise<void> {
    const { cacheId } = this.cache
    await this.relay.publish({
      event,
      cacheId,
      key: MANY,
      namespace: this.scope,
      ...(tags && { tags }),
    })
  }

  close(): void {
    this.relay.close()
  }

  /** Runs work once the changes that have arrived so far are in the storage. */
  async afterWrites<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.writing.size > 0) await Promise.all(this.writing.values())
    return await work()
  }

  private get scope(): string {
    return this.cache.primary.namespace ?? ''
  }

  private stamp(given: SyncMessage, cluster: Cluster): SyncMessage {
    const stamps = internalsOf(cluster).node.use(Stamps)
    const message = { ...given, stamp: stamps.next() }
    if (this.noteSweep(message)) return message
    const key = this.cache.cacheId + message.key
    stamps.judge(key, message)
    // If other caches change this key too, write our change again. It has the newest stamp and must
    // win. The cache applied it before calling `publish`, but another cache's change may have
    // overwritten it since.
    if (stamps.isShared(key)) this.write(message)
    return message
  }

  private receive(message: SyncMessage, cluster: Cluster): void {
    const { cache, sweptAt } = this
    if (message.cacheId === cache.cacheId || message.namespace !== this.scope) return
    const { node } = internalsOf(cluster)
    if (!isValid(message)) {
      node.countMalformed()
      return
    }
    const { event, key, stamp, tags } = message
    const verdict = node.use(Stamps).judge(cache.cacheId + key, message)
    if (this.noteSweep(message)) {
      const sweep = () => (event === CLEAR ? cache.primary.clear() : this.invalidate(tags ?? []))
      void this.afterWrites<unknown>(sweep).catch(() => undefined)
    } else if (verdict !== 'ignore') {
      const isSwept = stamp <= sweptAt[CLEAR] || (tags && stamp <= sweptAt[INVALIDATE])
      this.write(verdict === 'apply' && !isSwept ? message : { ...message, event: DELETE })
    }
  }

  /** Returns whether the message is a `clear` or an invalidation of tags, and records its stamp. */
  private noteSweep({ event, stamp }: SyncMessage & { stamp: number }): boolean {
    if (event !== CLEAR && event !== INVALIDATE) return false
    this.sweptAt[event] = Math.max(this.sweptAt[event], stamp)
    return true
  }

  private write({ event, key, value, ttl: sentTtl, tags }: SyncMessage): void {
    const { cache, writing } = this
    const run = async (): Promise<void> => {
      // A message without a time to live means no expiry, but Keyv would apply its default.
      const never = cache.primary.ttl === undefined ? undefined : Number.POSITIVE_INFINITY
      const ttl = sentTtl ?? never
      if (event === SET) await cache.primary.set(key, value, ttl)
      else if (event === DELETE) await cache.primary.delete(key)
      if (!this.hasOwnTags) return
      // The tags must last as long as the value, or no invalidation would reach it.
      if (event === SET && tags)
        await cache.tags.setKeyTags(key, tags, ttl === undefined ? {} : { ttl })
      else await cache.tags.removeKey(key)
    }
    // Errors are ignored here, because the storage already reports them to the cache.
    const written: Promise<unknown> = (writing.get(key)?.then(run) ?? run())
      .catch(() => undefined)
      .finally(() => writing.get(key) === written && writing.delete(key))
    writing.set(key, written)
  }
}
