import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** What distinguishes this program from others on the same machine. */
export interface App {
  /** `name` of the nearest package.json. Undefined if there is none. */
  readonly name: string | undefined
  /** The folder with `.git`, or else with package.json. Another checkout is another cluster. */
  readonly checkout: string
}

/** Looks from the folder upwards. */
export function findApp(folder: string): App {
  let name: string | undefined
  let packageFolder: string | undefined
  for (const each of upwards(folder)) {
    const file = join(each, 'package.json')
    if (name === undefined && existsSync(file)) {
      name = packageName(file)
      if (name !== undefined) packageFolder = each
    }
    if (existsSync(join(each, '.git'))) return { name, checkout: each }
  }
  return { name, checkout: packageFolder ?? folder }
}

function* upwards(folder: string): Iterable<string> {
  for (let each = folder; ; each = dirname(each)) {
    yield each
    if (dirname(each) === each) return
  }
}

/** Also undefined if it has no name: some package.json files only say `"type": "module"`. */
function packageName(file: string): string | undefined {
  try {
    const content: unknown = JSON.parse(readFileSync(file, 'utf8'))
    const isNamed = typeof content === 'object' && content !== null && 'name' in content
    return isNamed && typeof content.name === 'string' && content.name !== ''
      ? content.name
      : undefined
  } catch {
    return undefined
  }
}
