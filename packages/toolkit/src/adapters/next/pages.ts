import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import type * as Host from 'next/dist/server/lib/incremental-cache/file-system-cache.js'
import { fromNext } from './from-next.ts'
import { type Durations, Revalidations } from './revalidations.ts'

interface Context {
  readonly serverDistDir?: string
}

const FileSystemCache = fromNext(
  () =>
    // Written out, so that Next.js finds the file for `output: 'standalone'`.
    (require('next/dist/server/lib/incremental-cache/file-system-cache.js') as typeof Host).default,
)
let context: Context = {}

/** Next.js has one list of tags in each process: for pages, fetched data and `'use cache'`. */
export const revalidations = new Revalidations(
  async (tag, durations) => {
    await forgetTime(tag)
    await new FileSystemCache(context).revalidateTag(tag, durations)
  },
  async () => {
    // Written just before the pages are.
    const file = join(context.serverDistDir ?? '', '../BUILD_ID')
    return (await stat(file).catch(() => undefined))?.mtimeMs ?? 0
  },
)

/** Next.js 15 lists only the time, and here the first one stays. Others list more, and replace it. */
async function forgetTime(tag: string): Promise<void> {
  const list = await import(
    'next/dist/server/lib/incremental-cache/tags-manifest.external.js'
  ).then(
    ({ default: { tagsManifest } }) => tagsManifest,
    () => undefined,
  )
  if (typeof list?.get(tag) === 'number') list.delete(tag)
}

/** For `cacheHandler`: pages and fetched data, kept as Next.js does. It makes one for each request. */
export class Pages extends FileSystemCache {
  constructor(given: Context) {
    super(given)
    context = given
    // A process may show nothing but what `'use cache'` keeps, and this is not asked for that.
    void revalidations.known()
  }

  override async get(...request: unknown[]): Promise<unknown> {
    await revalidations.known()
    return await super.get(...request)
  }

  override async revalidateTag(tags: string | string[], durations?: Durations): Promise<void> {
    await super.revalidateTag(tags, durations)
    await revalidations.tell(tags, durations)
  }
}
