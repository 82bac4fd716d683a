import { createHash } from 'node:crypto'
import type * as Host from 'next/dist/server/lib/incremental-cache/file-system-cache.js'
import { attempt } from '../support/attempt.ts'

/** The facts about `next build` that `res.revalidate()` depends on. */
export interface Build {
  /** Pages refer to the scripts of their build, so only equal builds can share pages. */
  readonly id: string
  /** The value of the header with which `res.revalidate()` requests a page. */
  readonly secret: string
  /** The paths for which `getStaticProps` returned `notFound`. The build has no entry for them. */
  readonly notFound: ReadonlySet<string>
}

interface PreviewProps {
  readonly previewModeId?: unknown
}

interface Manifest {
  /** Deprecated, but older releases of Next.js write no `preview-props.json`. */
  readonly preview?: PreviewProps
  readonly notFoundRoutes: string[]
}

/** Returns undefined if there is no build, as under `next dev`, or if its files have changed form. */
export function readBuild({ fs, serverDistDir = '' }: Host.Context): Build | undefined {
  const read = (file: string): string =>
    fs?.readFileSync(`${serverDistDir}/../${file}`, 'utf8') ?? ''
  return attempt(() => {
    const { preview, notFoundRoutes } = JSON.parse(read('prerender-manifest.json')) as Manifest
    const props = attempt(() => JSON.parse(read('server/preview-props.json')) as PreviewProps)
    const secret = (props ?? preview)?.previewModeId
    if (typeof secret !== 'string') return undefined
    // `BUILD_ID` alone is not enough, because `deploymentId` and `generateBuildId` can fix it.
    const files = ['BUILD_ID', 'build-manifest.json', 'required-server-files.json'].map(read)
    const id = createHash('sha256').update(files.join()).digest('base64url')
    return { id, secret, notFound: new Set(notFoundRoutes) }
  })
}
