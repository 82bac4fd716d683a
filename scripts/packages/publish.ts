// Publishes the tarballs of a folder, dist/ by default. CONTRIBUTING.md has the steps.
//   npm run publish:tarballs -- [--from FOLDER] [--registry URL] [--no-provenance]
// It skips what the registry has already, so a run that stopped halfway can be repeated.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'

interface Tarball {
  readonly file: string
  readonly name: string
  readonly version: string
  readonly needs: readonly string[]
}

interface Manifest {
  readonly name: string
  readonly version: string
  readonly dependencies?: Record<string, string>
  readonly peerDependencies?: Record<string, string>
}

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: join(import.meta.dirname, '../../dist') },
    registry: { type: 'string' },
    'no-provenance': { type: 'boolean', default: false },
  },
})
const registry = values.registry === undefined ? [] : [`--registry=${values.registry}`]

function fail(message: string): never {
  console.error(message)
  process.exit(1)
}

function read(file: string): Tarball {
  const text = execFileSync('tar', ['-xzOf', file, 'package/package.json'], { encoding: 'utf8' })
  const { name, version, dependencies, peerDependencies } = JSON.parse(text) as Manifest
  return { file, name, version, needs: Object.keys({ ...dependencies, ...peerDependencies }) }
}

/** A package follows those that it needs, so that whatever is published can be installed. */
function inOrder(tarballs: readonly Tarball[]): Tarball[] {
  const ordered = new Set<Tarball>()
  const add = (tarball: Tarball): void => {
    for (const other of tarballs) if (tarball.needs.includes(other.name)) add(other)
    ordered.add(tarball)
  }
  for (const tarball of tarballs) add(tarball)
  return [...ordered]
}

/** If the registry cannot be asked, `npm publish` fails next and says why. */
function isPublished({ name, version }: Tarball): boolean {
  const question = ['view', `${name}@${version}`, 'version', '--prefer-online', ...registry]
  return spawnSync('npm', question, { encoding: 'utf8' }).stdout.trim() === version
}

function publish({ file, name, version }: Tarball): void {
  // npm refuses a prerelease without a tag, since `npm install` would then choose it.
  const tag = version.includes('-') ? ['--tag=next'] : []
  const provenance = values['no-provenance'] ? ['--provenance=false'] : []
  const command = ['publish', file, ...tag, ...provenance, ...registry]
  if (spawnSync('npm', command, { stdio: 'inherit' }).status !== 0) {
    fail(`${name}@${version} was not published. Run this again once the cause above is fixed.`)
  }
}

const folder = resolve(values.from)
const files = existsSync(folder) ? readdirSync(folder).filter((file) => file.endsWith('.tgz')) : []
if (files.length === 0) fail(`${folder} has no tarballs. Make them with npm run pack.`)
const tarballs = inOrder(files.map((file) => read(join(folder, file))))

const { GITHUB_REF_TYPE, GITHUB_REF_NAME } = process.env
const stray = tarballs.find(({ version }) => `v${version}` !== GITHUB_REF_NAME)
if (GITHUB_REF_TYPE === 'tag' && stray !== undefined) {
  fail(`The tag is ${GITHUB_REF_NAME}, but ${stray.name} has the version ${stray.version}.`)
}

for (const tarball of tarballs) {
  if (isPublished(tarball)) console.log(`${tarball.name}@${tarball.version} is published already.`)
  else publish(tarball)
}
