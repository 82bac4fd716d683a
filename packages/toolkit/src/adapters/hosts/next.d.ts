// Types for the parts of Next.js that the adapter uses. Next.js is too large to install only for
// its types.

declare module 'next/dist/server/lib/incremental-cache/file-system-cache.js' {
  export interface GetOptions {
    /** The tags that Next.js derives from the route. */
    readonly softTags?: readonly string[]
  }
  export interface Context {
    /** Whether this is `next dev`. */
    readonly dev?: boolean
    readonly serverDistDir?: string
    readonly fs?: { readFileSync(path: string, encoding: 'utf8'): string }
    readonly _requestHeaders?: Readonly<Record<string, unknown>>
  }
  export interface Lifetime {
    /** The seconds after which a page is stale. */
    readonly revalidate: number | false
  }
  export interface SetOptions {
    readonly cacheControl?: Lifetime
    /** The lifetime in Next.js 14 and early releases of 15. */
    readonly revalidate?: number | false
  }
  /** A page or fetched data. Null stands for a 404 of the Pages Router. */
  export type Value = {
    readonly kind: string
    readonly status?: number
    readonly pageData?: unknown
    readonly headers?: Readonly<Record<string, unknown>>
  } | null
  export interface Entry extends SetOptions {
    readonly lastModified: number
    readonly value: Value
  }
  export type Found = Entry | null | undefined
  /** Caches pages and fetched data in memory and on disk. The build writes the first entries. */
  export default class FileSystemCache {
    constructor(context: Context)
    get(key: string, options: GetOptions): Promise<Found>
    set(key: string, value: Value, options: SetOptions): Promise<void>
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

declare module 'next/dist/server/lib/incremental-cache/shared-cache-controls.external.js' {
  /** The lifetime of each page that has been rendered since the build. */
  export const SharedCacheControls: { cacheControls: Map<string, { revalidate: number | false }> }
}

declare namespace NodeJS {
  interface ProcessEnv {
    readonly NEXT_RUNTIME?: string
  }
}
