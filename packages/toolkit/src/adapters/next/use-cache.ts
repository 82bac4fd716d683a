import type * as Host from 'next/dist/server/lib/cache-handlers/default.js'
import { fromNext } from './from-next.ts'
import { NoCache } from './no-cache.ts'
import { refreshTags, revalidations } from './pages.ts'

/** As much as Next.js takes by default. */
const MAX_BYTES = 50 * 1_024 * 1_024

let memory: Host.CacheHandler | undefined

/** Kept as Next.js does. Loaded when it is needed, since only Next.js 16 has it. */
function kept(): Host.CacheHandler {
  memory ??=
    process.env.NEXT_RUNTIME === 'edge'
      ? new NoCache()
      : fromNext(
          () =>
            (require('next/dist/server/lib/cache-handlers/default.js') as typeof Host)
              .createDefaultCacheHandler,
        )(MAX_BYTES)
  return memory
}

/** For `cacheHandlers`: what `'use cache'` gives. */
export const useCache: Host.CacheHandler = {
  get: async (...given) => await kept().get(...given),
  set: async (...given) => {
    await kept().set(...given)
  },
  refreshTags,
  getExpiration: async (...given) => await kept().getExpiration(...given),
  async updateTags(tags, durations) {
    await kept().updateTags(tags, durations)
    await (await revalidations())?.tell(tags, durations)
  },
}
