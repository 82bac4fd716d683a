import type { Cacheable } from 'cacheable'
import { type CacheSync, CLEAR, DELETE, INVALIDATE } from './sync.ts'

/**
 * Wraps the methods whose changes `Cacheable` does not report to its `sync`: `clear`, the
 * invalidation of tags, and the deletion of a key that only other processes have cached.
 */
export function reportAllChanges(cache: Cacheable, sync: CacheSync): void {
  const { tags } = cache
  const clear = cache.clear.bind(cache)
  const deleteOne = cache.delete.bind(cache)
  const deleteMany = cache.deleteMany.bind(cache)
  const invalidateTags = tags.invalidateTags.bind(tags)
  const setKeyTags = tags.setKeyTags.bind(tags)
  const reportDeletion = async (keys: string[], work: () => Promise<boolean>): Promise<boolean> => {
    const { cacheId } = cache
    for (const key of keys) sync.unreported.add(key)
    try {
      return await work()
    } finally {
      const left = keys.filter((key) => sync.unreported.has(key))
      await Promise.all(left.map((key) => sync.publish(DELETE, { cacheId, key })))
    }
  }
  cache.delete = async (key) => await reportDeletion([key], () => deleteOne(key))
  cache.deleteMany = async (keys) => await reportDeletion(keys, () => deleteMany(keys))
  cache.clear = async () => {
    await sync.afterWrites(clear)
    await sync.publishSweep(CLEAR)
  }
  tags.invalidateTag = (tag) => tags.invalidateTags([tag])
  tags.invalidateTags = async (given) => {
    const invalidated = await sync.afterWrites(() => invalidateTags(given))
    if (sync.hasOwnTags) await sync.publishSweep(INVALIDATE, invalidated)
    return invalidated
  }
  // `publish` reads a key's tags back, so they have to be stored before the cache calls it.
  tags.setKeyTags = (key, given, options, ...rest) =>
    setKeyTags(key, given, sync.hasOwnTags ? { ...options, nonBlocking: false } : options, ...rest)
}
