// Types for the parts of Next.js that the adapter uses. Next.js is too large to install only for
// its types.

declare module 'next/dist/server/lib/incremental-cache/file-system-cache.js' {
  export interface GetOptions {
    /** The tags that Next.js derives from the route. */
    readonly softTags?: readonly string[]
  }
  export interface Context {
    readonly serverDistDir?: string
    readonly fs?: { readFileSync(path: string, encoding: 'utf8'): string }
    readonly _requestHeaders?: Readonly<Record<string, unknown>>
  }
  export interface Entry {
    /** With -1, Next.js renders the page again before it answers. */
    readonly lastModified: number
    readonly value: { readonly kind: string } | null
  }
  /** Caches pages and fetched data in memory and on disk. The build writes the first entries. */
  export default class FileSystemCache {
    constructor(context: Context)
    get(key: string, options: GetOptions): Promise<Entry | null | undefined>
    set(key: string, value: unknown, options: unknown): Promise<void>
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
