import type * as Host from 'next/dist/server/lib/incremental-cache/file-system-cache.js'
import { Pages } from './next/pages.ts'
import { type CacheHandler, useCache } from './next/use-cache.ts'

// With `output: 'standalone'`, Next.js copies only the packages that the source names in string
// literals. So name the database drivers, which HEARSAY_COORDINATOR may ask for at run time.
// Next.js also bundles this module into middleware. Its bundlers know NEXT_RUNTIME and drop this
// branch, so they neither include the drivers nor warn about missing ones.
if (!process.env.NEXT_RUNTIME) {
  try {
    require.resolve('pg')
    require.resolve('mysql2')
    require.resolve('mongodb')
  } catch {
    // Next.js reads these lines without running them, and skips a driver that is not installed.
  }
}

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
