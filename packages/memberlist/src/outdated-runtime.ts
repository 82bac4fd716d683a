/**
 * Bun and Deno come first, because they also report a version of Node. Their earlier versions cannot
 * open encrypted links. `engines` asks for a later Node 26, but we refuse no release of Node 26,
 * because most programs work on all of them.
 */
const LOWEST_VERSIONS = { Bun: '1.4.4', Deno: '2.8', Node: '26' }

/**
 * Returns the sentence for the user if the runtime is too old, and otherwise undefined. This file
 * runs on those old runtimes, so it must use no new syntax or function.
 */
export function outdatedRuntime(
  versions: NodeJS.Dict<string> = process.versions,
): string | undefined {
  for (const [name, lowest] of Object.entries(LOWEST_VERSIONS)) {
    const version = versions[name.toLowerCase()]
    if (version === undefined) continue
    if (rankOf(version) >= rankOf(lowest)) break
    return `hearsay needs ${name} ${lowest} or later, and this is ${name} ${version}.`
  }
  return undefined
}

function rankOf(version: string): number {
  const [major, minor = 0, patch = 0] = version.split('.').map((part) => Number.parseInt(part, 10))
  return (major * 1_000 + minor) * 1_000 + patch
}
