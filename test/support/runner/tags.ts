// Slow unit tests are marked where they stand: one test with `{ tags: 'slow' }`, and a whole file
// with Vitest's module tag in its first line. A second module tag, `all-only`, keeps such a file
// for `--all`.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { IS_ALL } from '../variants.ts'

const root = join(import.meta.dirname, '../../..')

export const tags = [
  { name: 'slow', description: 'Takes more than about a fifth of a second.' },
  { name: 'simulation', description: 'Slow, and independent of the real clock.' },
  { name: 'all-only', description: 'A slow file that CI runs only with `--all`.' },
]

/** Each test belongs to one tier. `npm test` runs the quick one. */
export type Tier = 'quick' | 'slow' | 'simulation'

export const FILTERS = {
  quick: '!slow && !simulation',
  slow: 'slow && !simulation',
  simulation: 'simulation',
}

export function tierOf(names: readonly string[]): Tier {
  if (names.includes('simulation')) return 'simulation'
  return names.includes('slow') ? 'slow' : 'quick'
}

/** Options of a Vitest project. With the filter alone, it would load files only to skip them. */
export function testsOf(tier: Tier): { include: string[]; tagsFilter: string[] } {
  const include = unitTestFiles().filter((file) => {
    const tiers = tiersIn(file)
    return tiers.includes(tier) && (IS_ALL || !tiers.includes('all-only'))
  })
  return { include, tagsFilter: [FILTERS[tier]] }
}

/** Options of a Vitest project that runs whole files: those whose slowest test is of this tier. */
export function filesOf(tier: Tier): { include: string[] } {
  return { include: unitTestFiles().filter((file) => tierOf(tiersIn(file)) === tier) }
}

function tiersIn(file: string): string[] {
  const text = readFileSync(join(root, file), 'utf8')
  const marked = tags
    .map(({ name }) => name)
    .filter((name) => new RegExp(`(@module-tag|tags:).*\\b${name}\\b`).test(text))
  return text.includes('@module-tag') ? marked : ['quick', ...marked]
}

function unitTestFiles(): string[] {
  // `globSync` would skip the folders that OneDrive has synced, since they look like links.
  return ['test', ...readdirSync(join(root, 'packages')).map((name) => `packages/${name}/test`)]
    .filter((folder) => existsSync(join(root, folder)))
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
        .filter((file) => file.endsWith('.test.ts') && !file.includes('node_modules'))
        .map((file) => `${folder}/${file.replaceAll('\\', '/')}`),
    )
}
