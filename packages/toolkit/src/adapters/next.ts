import { Pages } from './next/pages.ts'
import { useCache } from './next/use-cache.ts'

/**
 * Lets `revalidateTag` and `revalidatePath` reach all processes of a Next.js application.
 *
 * ```js
 * module.exports = { cacheHandler: require.resolve('hearsay/next') }
 * ```
 *
 * `cacheHandler` takes a class and `cacheHandlers` an object; this is both.
 */
export default Object.assign(Pages, useCache)
