import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'

const packages = join(import.meta.dirname, '../../..')
const folders: Readonly<Record<string, string>> = {
  '@hearsay/memberlist': 'memberlist',
  '@hearsay/kv': 'kv',
  '@hearsay/input': 'input',
}

/**
 * Returns everything that importing a file loads: our source files, and the names of third-party
 * packages.
 */
function loadedWith(file: string, found = new Set<string>()): Set<string> {
  if (found.has(file)) return found
  found.add(file)
  const source = readFileSync(file, 'utf8')
  const imports = /^(?:import|export)(?! type\b)(?:[^']*? from)? '([^']+)'/gm
  for (const [, name = ''] of source.matchAll(imports)) {
    const [, ours = '', door = 'index'] = /^(@hearsay\/\w+)(?:\/(\w+))?$/.exec(name) ?? []
    const folder = folders[ours]
    if (name.startsWith('.')) loadedWith(join(dirname(file), name), found)
    else if (folder !== undefined) loadedWith(join(packages, folder, 'src', `${door}.ts`), found)
    else if (!name.startsWith('node:')) found.add(name)
  }
  return found
}

it('importing the package loads only three small files', () => {
  const source = (name: string) => join(packages, 'toolkit/src', name)
  const loaded = loadedWith(source('index.ts'))
  expect([...loaded].sort()).toEqual(
    ['common/errors.ts', 'index.ts', 'join-cluster.ts'].map(source),
  )
})

it('the toolkit neither loads nor requires a third-party package', () => {
  const door = join(packages, 'kv/src/internal.ts')
  const loaded = loadedWith(join(packages, 'toolkit/src/start-on-nodejs.ts'), loadedWith(door))
  expect(loaded).toContain(join(packages, 'memberlist/src/index.ts'))
  expect([...loaded].filter((each) => !each.startsWith(packages))).toEqual([])
  for (const name of ['toolkit', 'kv', 'memberlist']) {
    const about = JSON.parse(readFileSync(join(packages, name, 'package.json'), 'utf8')) as {
      dependencies?: Record<string, string>
      peerDependenciesMeta?: Record<string, { optional?: boolean }>
      peerDependencies?: Record<string, string>
    }
    const { dependencies = {}, peerDependencies = {}, peerDependenciesMeta = {} } = about
    expect(Object.keys(dependencies).filter((each) => !(each in folders))).toEqual([])
    for (const peer of Object.keys(peerDependencies).filter((each) => !(each in folders))) {
      expect(peerDependenciesMeta[peer]).toEqual({ optional: true })
    }
  }
})
