// What this adapter uses of Next.js, which is too large to install for its types.

declare module 'next/dist/server/lib/incremental-cache/file-system-cache.js' {
  export interface GetOptions {
    /** The tags that Next.js derives from the route. */
    readonly softTags?: readonly string[]
  }
  /** Keeps pages and fetched data: in memory, and on disk from the build on. */
  export default class FileSystemCache {
    constructor(context: { readonly serverDistDir?: string })
    get(key: string, options: GetOptions): Promise<unknown>
    revalidateTag(tags: string | string[], durations?: { readonly expire?: number }): Promise<void>
  }
}

declare module 'next/dist/server/lib/cache-handlers/default.js' {
  /** Keeps what `'use cache'` gives, in so many bytes of memory. */
  export function createDefaultCacheHandler(maxBytes: number): unknown
}

declare module 'next/dist/server/lib/incremental-cache/tags-manifest.external.js' {
  /** When each tag was revalidated. Next.js 14 does not have it. */
  export const tagsManifest: Map<string, unknown>
}

declare namespace NodeJS {
  interface ProcessEnv {
    readonly NEXT_RUNTIME?: string
  }
}
