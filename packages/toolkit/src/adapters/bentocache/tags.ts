// bentocache records the time of a `deleteByTag` in an entry, and its message only says that this
// entry has changed. The receiver then reads the entry from the L2 cache. If there is no L2 cache,
// we write the entry into the receiver's memory ourselves.
import { randomUUID } from 'node:crypto'
import type { CacheBusMessage, CacheProvider } from 'bentocache/types'

const TAG_PREFIX = '___bc:t:'
const IN_MEMORY = { grace: false, skipL2Write: true } as const

/** The part of a `BentoCache` that returns the cache of a store. */
export interface Stores {
  use(name: string): CacheProvider
}

type Listener = (message: CacheBusMessage) => unknown

/** Applies the other processes' calls of `deleteByTag` to the cache of one bus. */
export class Tags {
  /** Undefined if the application has not listed the driver under `plugins`. */
  private readonly stores: Stores | undefined
  private readonly probeKey = `___hearsay:probe:${randomUUID()}`
  /** The messages that our probe has caused on this bus: the prefix of the cache's keys, by type. */
  private readonly echoes = new Map<string, string>()

  constructor(stores: Stores | undefined) {
    this.stores = stores
  }

  /** Returns whether the cache has published this message for our probe. */
  intercept({ type, keys, namespace = '' }: CacheBusMessage): boolean {
    if (keys?.[0] !== this.probeKey) return false
    this.echoes.set(type, namespace)
    return true
  }

  /**
   * Passes a message on to bentocache, or applies it if it reports a `deleteByTag`. If we cannot
   * reach the cache, we clear the message's whole namespace instead.
   */
  receive(channel: string, message: CacheBusMessage, listener: Listener): void {
    const { type, keys } = message
    const clear = () => listener({ ...message, type: 'clear', keys: [] })
    if (type !== 'set' || !String(keys?.[0]).startsWith(TAG_PREFIX)) listener(message)
    else if (this.stores === undefined) clear()
    else this.deleteByTag(this.stores, channel, message, listener).catch(clear)
  }

  private async deleteByTag(
    stores: Stores,
    channel: string,
    message: CacheBusMessage,
    listener: Listener,
  ): Promise<void> {
    // The channel of a store is `bentocache.notifications:` followed by the store's name.
    const cache = stores.use(channel.slice(channel.indexOf(':') + 1))
    const { echoes, probeKey } = this
    // bentocache reveals neither a cache's prefix nor its layers. But it publishes a write that
    // skips L2 only if there is no L2 cache, and that message has the prefix.
    const probe = { key: probeKey, value: 0, ttl: 1, skipBusNotify: false, ...IN_MEMORY }
    if (echoes.size === 0) await cache.set(probe)
    const prefix = echoes.get('set')
    if (prefix === undefined) {
      listener(message)
      // The echo is also missing if the cache is not ours, as when several instances of
      // `BentoCache` share one driver. A cache publishes every `expire`, which tells the two apart.
      if (echoes.size === 0) await cache.expire({ key: probeKey })
      if (echoes.size === 0) throw new Error('The cache uses another bus.')
      return
    }
    const [start, key] = [fullKey(prefix, ''), fullKey(message.namespace, message.keys[0])]
    if (!key.startsWith(start)) return
    // Use this process's clock, because bentocache compares the time with that of our own entries.
    const entry = { key: key.slice(start.length), value: Date.now() }
    await cache.setForever({ ...entry, skipBusNotify: true, ...IN_MEMORY })
  }
}

function fullKey(namespace: string | undefined, key: string): string {
  return namespace ? `${namespace}:${key}` : key
}
