const nothing = (): Promise<undefined> => Promise.resolve(undefined)

/**
 * The handler inside the Edge runtime, for both `cacheHandler` and `cacheHandlers`. It keeps
 * nothing, like Next.js without a handler there: the server around it does the caching.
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
