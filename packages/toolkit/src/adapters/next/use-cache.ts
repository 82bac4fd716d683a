import type * as Host from 'next/dist/server/lib/cache-handlers/default.js'
import { fromNext } from './from-next.ts'
import { NoCache } from './no-cache.ts'
import { refreshTags, revalidations } from './pages.ts'
import type { Durations } from './tag-log.ts'

/**
 * Next.js's interface for `cacheHandlers`. It is declared here because not every release of Next.js
 * has it.
 */
export interface CacheHandler {
  // biome-ignore lint/suspicious/noExplicitAny: a wrapper returns this as Next.js's own entry type
  get(key: string, softTags: string[]): Promise<any> // oxlint-disable-line typescript/no-explicit-any
  set(key: string, entry: Promise<unknown>): Promise<void>
  refreshTags(): Promise<void>
  getExpiration(tags: string[]): Promise<number>
  updateTags(tags: string[], durations?: Durations): Promise<void>
}

/** The size of the in-memory cache, the same as Next.js's default. */
const MAX_BYTES = 50 * 1_024 * 1_024

let memory: CacheHandler | undefined

/**
 * Returns Next.js's own in-memory cache. It is loaded on first use, because only Next.js 16 has it.
 */
function memoryCache(): CacheHandler {
  memory ??=
    process.env.NEXT_RUNTIME === 'edge'
      ? new NoCache()
      : (fromNext(
          () =>
            (require('next/dist/server/lib/cache-handlers/default.js') as typeof Host)
              .createDefaultCacheHandler,
        )(MAX_BYTES) as CacheHandler)
  return memory
}

/** The handler for `cacheHandlers`, which stores the results of `'use cache'`. */
export const useCache: CacheHandler = {
  get: async (...given): Promise<unknown> => await memoryCache().get(...given),
  set: async (...given) => {
    await memoryCache().set(...given)
  },
  refreshTags,
  getExpiration: async (...given) => await memoryCache().getExpiration(...given),
  async updateTags(tags, durations) {
    await memoryCache().updateTags(tags, durations)
    await (await revalidations())?.publish(tags, durations)
  },
}
