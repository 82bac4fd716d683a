import type { Cacheable, CacheableSyncItem } from 'cacheable'
import { joinCluster } from '../join-cluster.ts'
import { Channel } from './channel/channel.ts'

type Storage = Cacheable['primary']

interface Said extends CacheableSyncItem {
  readonly event: string
  readonly namespace: string
}

/**
 * What a cache of cacheable wants as its `sync`. It is no `CacheableSync`, since applications may load
 * that class twice: as a module and by `require`.
 */
class Sync {
  /** The cache disconnects it. */
  readonly qified = {
    disconnect: (): void => {
      this.isOver = true
      this.stop?.()
    },
  }
  /** The one of the storage counts. */
  namespace: unknown
  private storage: Storage | undefined
  private stop: (() => void) | undefined
  private isOver = false

  async publish(event: string, item: CacheableSyncItem): Promise<void> {
    const said = { ...item, event, namespace: this.storage?.namespace ?? '' }
    const channel = await openChannel()
    if (channel.send(said, { self: true })) return
    // The value is too large. Nobody may keep the one before.
    channel.send({ ...said, event: 'cache:delete', value: undefined }, { self: true })
  }

  subscribe(storage: Storage, cacheId: string): void {
    this.storage = storage
    void this.listen(storage, cacheId)
  }

  private async listen(storage: Storage, cacheId: string): Promise<void> {
    const channel = await openChannel()
    if (this.isOver) return
    this.stop?.()
    this.stop = channel.hear(
      ({ event, namespace, key, value, ttl, cacheId: by }) => {
        if (by === cacheId || namespace !== (storage.namespace ?? '')) return
        if (event === 'cache:set') void storage.set(key, value, ttl)
        else if (event === 'cache:delete') void storage.delete(key)
      },
      () => void storage.clear(),
    )
  }
}

async function openChannel(): Promise<Channel<Said>> {
  return new Channel(await joinCluster(), 'cacheable')
}

/**
 * Keeps the memory caches of all processes in step. If a process may have missed a change, it clears its own.
 *
 * ```ts
 * const cache = inStep(new Cacheable({ namespace: 'prices' }))
 * ```
 */
export function inStep<Cache extends { readonly sync: unknown }>(cache: Cache): Cache {
  Object.assign(cache, { sync: new Sync() })
  return cache
}
