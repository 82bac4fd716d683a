import { existsSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { parseJsonInput, readInputFile } from '@hearsay/input'
import { encodingOf, unknownEncoding } from '@hearsay/memberlist/internal'

const MAX_PACKAGE_BYTES = 8 * 1_048_576

/** Identifies this program among the other programs on the same machine. */
export interface App {
  /**
   * The `name` in the nearest package.json that has one. The search stops at the folder with
   * `.git`. Undefined if there is no such name.
   */
  readonly name: string | undefined
  /**
   * The nearest folder with `.git`. Without one, it is the folder of the package.json that supplied
   * `name`, or else the starting folder. Processes that discover each other on one machine form a
   * separate cluster for each checkout. The release folders of a deploy tool count as one.
   */
  readonly checkout: string
  /**
   * The error from a package.json that could not be read while searching the parent folders. If it
   * is set, `name` may belong to another program.
   */
  readonly problem?: string | undefined
}

/** Searches the folder and its parents for the application's package.json and checkout. */
export function findApp(folder: string): App {
  let name: string | undefined
  let problem: string | undefined
  let packageFolder: string | undefined
  for (const each of upwards(folder)) {
    const file = join(each, 'package.json')
    if (name === undefined && exists(file)) {
      try {
        name = packageName(file)
      } catch (error) {
        problem ??= (error as Error).message
      }
      if (name !== undefined) packageFolder = each
    }
    if (exists(join(each, '.git'))) return { name, problem, checkout: acrossReleases(each) }
  }
  return { name, problem, checkout: acrossReleases(packageFolder ?? folder) }
}

/**
 * Capistrano and similar tools put each deploy in `releases/NAME`, and point the link `current` at
 * it. The processes of two releases must meet, or both would run every job during a reload.
 */
function acrossReleases(checkout: string): string {
  for (const release of upwards(checkout)) {
    const current = join(release, '../../current')
    if (basename(dirname(release)) !== 'releases' || !exists(current)) continue
    return join(current, relative(release, checkout))
  }
  return checkout
}

/**
 * Like `existsSync`, but returns false where Node's permission model throws because the path is
 * outside the allowed folders.
 */
function exists(path: string): boolean {
  try {
    return existsSync(path)
  } catch {
    return false
  }
}

function* upwards(folder: string): Iterable<string> {
  for (let each = folder; ; each = dirname(each)) {
    yield each
    if (dirname(each) === each) return
  }
}

/**
 * Reads the name from a package.json. Returns undefined if it has none, as in files that contain
 * only `"type": "module"`.
 */
function packageName(file: string): string | undefined {
  const bytes = readInputFile(file, MAX_PACKAGE_BYTES)
  // Decode leniently: only the name matters, so an `author` field in Latin-1 must not cause an
  // error.
  const text = new TextDecoder(encodingOf(bytes, file)).decode(bytes)
  const { name } = Object(parseJsonInput(text, file)) as { name?: unknown }
  if (typeof name !== 'string' || name === '') return undefined
  if (name.includes('\uFFFD')) throw unknownEncoding(`The name in ${file}`)
  return name
}
