const nothing = (): Promise<undefined> => Promise.resolve(undefined)

/**
 * The handler for both `cacheHandler` and `cacheHandlers` in the Edge runtime. It caches nothing,
 * like Next.js's own default there, because the surrounding server does the caching.
 */
export class NoCache {
  get(): Promise<undefined> {
    return nothing()
  }

  revalidateTag(): Promise<void> {
    return nothing()
  }

  readonly set = nothing
  readonly refreshTags = nothing
  readonly updateTags = nothing
  readonly getExpiration = (): Promise<number> => Promise.resolve(0)
}
