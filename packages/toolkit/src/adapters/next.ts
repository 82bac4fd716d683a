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
 * The option `cacheHandler` expects a class, and `cacheHandlers` expects an object. This export
 * works as both.
 */
const handler: typeof Host.default & CacheHandler = Object.assign(Pages, useCache)

export default handler
