import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { HearsayError } from '../../common/errors.ts'
import { attempt } from './attempt.ts'
import { firstWorking, type Host, isBroken } from './broken-hosts.ts'

/**
 * Throws if the installed version of a host, the library that an adapter plugs into, is known to be
 * broken. A monorepo can have several copies, and we cannot tell which one the application imports,
 * so one working copy is enough. A bundled application has no copy to check.
 * @param importers the files from which the host may have been imported
 * @throws HearsayError ERR_CONFIG
 */
export function checkHost(host: Host, importers: readonly string[] = likelyImporters()): void {
  const versions = importers.flatMap((importer) => installedVersion(host, importer) ?? [])
  if (versions.length === 0 || versions.some((version) => !isBroken(host, version))) return
  throw new HearsayError(
    'ERR_CONFIG',
    `hearsay needs ${host} ${firstWorking[host]} or later, but ${versions[0]} is installed.`,
  )
}

function likelyImporters(): string[] {
  // A CommonJS bundle has an empty `import.meta`.
  const own = import.meta.url as string | undefined
  const inWorkingDirectory = resolve('package.json')
  return [resolve(process.argv.at(1) ?? inWorkingDirectory), inWorkingDirectory].concat(own ?? [])
}

/** Reads the version from package.json on disk, because many packages do not export that file. */
function installedVersion(host: Host, importer: string): string | undefined {
  const folders = attempt(() => createRequire(importer).resolve.paths(host)) ?? []
  for (const folder of folders) {
    const version = attempt(() => {
      const text = readFileSync(join(folder, host, 'package.json'), 'utf8')
      return (JSON.parse(text) as { readonly version?: unknown }).version
    })
    if (typeof version === 'string') return version
  }
  return undefined
}
