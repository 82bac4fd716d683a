import type * as Host from 'next/dist/server/lib/incremental-cache/file-system-cache.js'
import { Pages } from './next/pages.ts'
import { type CacheHandler, useCache } from './next/use-cache.ts'

/**
 * Lets `revalidateTag` and `revalidatePath` reach all processes of a Next.js application.
 *
 * ```js
 * module.exports = { cacheHandler: require.resolve('hearsay/next') }
 * ```
 *
 * `cacheHandler` takes a class and `cacheHandlers` an object; this is both.
 */
const handler: typeof Host.default & CacheHandler = Object.assign(Pages, useCache)

export default handler
