import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { root, run, temporaryFolder } from '../../support/index.ts'

/**
 * A project outside the repository, with the fixtures and the tarball of hearsay. Of the packages
 * that are installed in `from`, it has only those that are named.
 */
export async function createProject(from: string, packages: readonly string[], type = 'module') {
  const folder = temporaryFolder()
  const hearsay = join(folder, 'node_modules/hearsay')
  mkdirSync(hearsay, { recursive: true })
  const pack = ['npm', 'pack', '--ignore-scripts', '--silent', '--pack-destination', folder]
  const tarball = await run(pack, { cwd: join(root, 'packages/toolkit') })
  await run(['tar', '-xzf', join(folder, tarball.trim()), '--strip-components=1', '-C', hearsay])
  for (const name of packages) {
    const link = join(folder, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(join(from, 'node_modules', name), link)
  }
  cpSync(join(import.meta.dirname, 'fixtures'), folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: 'shop', private: true, type }))
  return folder
}
