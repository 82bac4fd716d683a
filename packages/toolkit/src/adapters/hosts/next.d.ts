// Types for the parts of Next.js that the adapter uses. Next.js is too large to install only for
// its types.

declare module 'next/dist/server/lib/incremental-cache/file-system-cache.js' {
  export interface GetOptions {
    /** The tags that Next.js derives from the route. */
    readonly softTags?: readonly string[]
  }
  /** Caches pages and fetched data in memory and on disk. The build writes the first entries. */
  export default class FileSystemCache {
    constructor(context: { readonly serverDistDir?: string })
    get(key: string, options: GetOptions): Promise<unknown>
    revalidateTag(tags: string | string[], durations?: { readonly expire?: number }): Promise<void>
  }
}

declare module 'next/dist/server/lib/cache-handlers/default.js' {
  /** Creates the in-memory cache for `'use cache'`, which holds up to `maxBytes`. */
  export function createDefaultCacheHandler(maxBytes: number): unknown
}

declare module 'next/dist/server/lib/incremental-cache/tags-manifest.external.js' {
  /** The time at which each tag was revalidated. Next.js 14 does not have this map. */
  export const tagsManifest: Map<string, unknown>
}

declare namespace NodeJS {
  interface ProcessEnv {
    readonly NEXT_RUNTIME?: string
  }
}
