import type { Cacheable, CacheableSyncItem } from 'cacheable'
import type { Cluster } from '../cluster.ts'
import { calls } from '../common/calls.generated.ts'
import { fields, integer } from '../common/shapes.ts'
import { Stamps } from './cacheable/stamps.ts'
import { Relay } from './channel/relay.ts'
import { checkHost } from './support/check-host.ts'
import { internalsOf } from './support/internals.ts'
import type { AdapterOptions } from './support/options.ts'

checkHost('cacheable')

type Storage = Cacheable['primary']

interface SyncMessage extends CacheableSyncItem {
  readonly event: string
  readonly namespace: string
  readonly stamp?: number
}

const DELETE = 'cache:delete'
const isStamped = fields<{ stamp: number }>({ stamp: integer })

/**
 * The object that a `Cacheable` expects as its `sync`. It does not extend `CacheableSync`, because
 * an application may load that class twice: with `import` and with `require`.
 */
class CacheSync {
  /** The cache calls `qified.disconnect()` when it disconnects. */
  readonly qified = {
    disconnect: (): void => {
      this.relay.close()
    },
  }
  /**
   * Part of the interface that `Cacheable` expects. We never read it: messages carry the storage's
   * namespace instead.
   */
  namespace: unknown
  private storage: Storage | undefined
  private cacheId = ''
  private readonly relay: Relay<SyncMessage>
  /**
   * The latest pending write of each key. Writes are chained because the storage needs longer for a
   * set than for a delete, so they could otherwise finish out of order.
   */
  private readonly writing = new Map<string, Promise<unknown>>()

  constructor({ cluster }: AdapterOptions) {
    this.relay = new Relay('cacheable', {
      cluster,
      receive: (message, joined) => this.receive(message, joined),
      prepare: (message, joined) => this.stamp(message, joined),
      // If the new value cannot be sent, the other processes must at least delete the old value.
      fallback: (message) => ({ ...message, event: DELETE, value: undefined }),
      missed: () => void this.clear(),
    })
  }

  async publish(event: string, item: CacheableSyncItem): Promise<void> {
    await this.relay.publish({ ...item, event, namespace: this.storage?.namespace ?? '' })
    await this.writing.get(item.key)
  }

  subscribe(storage: Storage, cacheId: string): void {
    this.storage = storage
    this.cacheId = cacheId
  }

  private stamp(given: SyncMessage, cluster: Cluster): SyncMessage {
    const stamps = internalsOf(cluster).node.use(Stamps)
    const message = { ...given, stamp: stamps.next() }
    const key = this.cacheId + message.key
    stamps.judge(key, message)
    // If other caches change this key too, write our change again. It has the newest stamp and must
    // win. The cache applied it before calling `publish`, but another cache's change may have
    // overwritten it since.
    if (stamps.isShared(key)) this.write(message)
    return message
  }

  private receive(message: SyncMessage, cluster: Cluster): void {
    if (message.cacheId === this.cacheId || message.namespace !== (this.storage?.namespace ?? ''))
      return
    const { node } = internalsOf(cluster)
    if (!isStamped(message)) {
      node.countMalformed()
      return
    }
    const verdict = node.use(Stamps).judge(this.cacheId + message.key, message)
    if (verdict !== 'ignore')
      this.write(verdict === 'apply' ? message : { ...message, event: DELETE })
  }

  private write({ event, key, value, ttl }: SyncMessage): void {
    const { storage, writing } = this
    const run = async (): Promise<void> => {
      if (event === 'cache:set') await storage?.set(key, value, ttl)
      else if (event === DELETE) await storage?.delete(key)
    }
    // Errors are ignored here, because the storage already reports them to the cache.
    const written: Promise<unknown> = (writing.get(key)?.then(run) ?? run())
      .catch(() => undefined)
      .finally(() => writing.get(key) === written && writing.delete(key))
    writing.set(key, written)
  }

  private async clear(): Promise<void> {
    if (this.writing.size > 0) await Promise.all(this.writing.values())
    await this.storage?.clear()
  }
}

/**
 * Keeps the in-memory caches of all processes in sync. A process that may have missed a change
 * clears its own cache.
 *
 * ```ts
 * const cache = inStep(new Cacheable({ namespace: 'prices' }))
 * ```
 */
export function inStep<Cache extends { readonly sync: unknown }>(
  cache: Cache,
  options: AdapterOptions = {},
): Cache {
  calls.check('inStep', arguments)
  Object.assign(cache, { sync: new CacheSync(options) })
  return cache
}
