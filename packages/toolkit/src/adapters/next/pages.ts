import type * as Host from 'next/dist/server/lib/incremental-cache/file-system-cache.js'
import type * as Tags from 'next/dist/server/lib/incremental-cache/tags-manifest.external.js'
import { attempt } from '../support/attempt.ts'
import { fromNext } from './from-next.ts'
import { NoCache } from './no-cache.ts'
import type { Durations, Revalidations } from './revalidations.ts'

interface Context {
  readonly serverDistDir?: string
}

// Next.js also bundles this module into middleware and Edge routes, which have no files and no
// sockets. Its bundlers drop a branch only if the test of NEXT_RUNTIME is written out in place. The
// paths are written out, too, so that Next.js finds the files for `output: 'standalone'`.

const FileSystemCache: typeof Host.default =
  process.env.NEXT_RUNTIME === 'edge'
    ? NoCache
    : fromNext(
        () =>
          (require('next/dist/server/lib/incremental-cache/file-system-cache.js') as typeof Host)
            .default,
      )
let context: Context = {}
let shared: Promise<Revalidations> | undefined

/** Next.js has one list of tags in each process: for pages, fetched data and `'use cache'`. */
export async function revalidations(): Promise<Revalidations | undefined> {
  if (process.env.NEXT_RUNTIME !== 'edge') {
    shared ??= import('./revalidations.ts').then(({ Revalidations }) => new Revalidations(apply))
  }
  return await shared
}

/** Resolves when this process knows what the others revalidated. */
export async function refreshTags(): Promise<void> {
  await (await revalidations())?.known()
}

async function apply(tags: string[], durations: Durations | undefined): Promise<void> {
  const cache = new FileSystemCache(context)
  for (const tag of tags) forgetTime(tag)
  // Early releases of Next.js 14 take a single tag as their one parameter.
  const batches = cache.revalidateTag.length === 1 ? tags : [tags]
  for (const batch of batches) await cache.revalidateTag(batch, durations)
}

/** Next.js 15 lists only the time, and here the first one stays. Others list more, and replace it. */
function forgetTime(tag: string): void {
  if (process.env.NEXT_RUNTIME !== 'edge') {
    const list = attempt(
      () =>
        (require('next/dist/server/lib/incremental-cache/tags-manifest.external.js') as typeof Tags)
          .tagsManifest,
    )
    if (typeof list?.get(tag) === 'number') list.delete(tag)
  }
}

/** For `cacheHandler`: pages and fetched data, kept as Next.js does. It makes one for each request. */
export class Pages extends FileSystemCache {
  constructor(given: Context) {
    super(given)
    context = given
    // A process may show nothing but what `'use cache'` keeps, and this is not asked for that.
    void refreshTags()
  }

  override async get(...request: unknown[]): Promise<unknown> {
    await refreshTags()
    return await super.get(...request)
  }

  override async revalidateTag(tags: string | string[], durations?: Durations): Promise<void> {
    for (const tag of [tags].flat()) forgetTime(tag)
    await super.revalidateTag(tags, durations)
    await (await revalidations())?.tell(tags, durations)
  }
}
