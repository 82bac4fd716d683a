// Packs what `npm run build` built, into dist/: `npm run pack`. And says what must be true of each tarball.
import { execFileSync, spawnSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { basename, join, posix } from 'node:path'
import { published } from '../javascript.mjs'

export const root = join(import.meta.dirname, '../..')

/** What a download may weigh, in bytes: some more than it does, so that growth is noticed. */
const budgets = {
  hearsay: 1_260_000,
  '@hearsay/memberlist': 485_000,
  '@hearsay/kv': 245_000,
  '@hearsay/serf': 46_000,
  '@hearsay/simulator': 95_000,
  '@hearsay/cli': 1_100_000,
}

/** @returns the tarballs, which are in dist/ then */
export function pack() {
  const folder = join(root, 'dist')
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  using copies = mkdtempDisposableSync(join(folder, 'copies-'))
  for (const name of published) copyToPack(name, join(copies.path, name))
  // The paths are relative because the shell of Windows would split one that has a space.
  const names = published.map((name) => `./${basename(copies.path)}/${name}`)
  const { status, stdout, stderr } = spawnSync(
    'npm',
    ['pack', ...names, '--ignore-scripts', '--json'],
    {
      cwd: folder,
      encoding: 'utf8',
      shell: process.platform === 'win32',
    },
  )
  if (status !== 0) throw new Error(`npm pack failed: ${stderr}`)
  const packed = JSON.parse(stdout)
  // A list, or an object by name in later releases of npm.
  return Object.values(packed).map(({ name, version, filename, size, files }) => {
    const paths = files.map(({ path }) => path)
    return { name, version, file: join(folder, filename), size, paths }
  })
}

const LINK = /(?<=\]\()[^)\s]+(?=\))/g

/** Where a browser shows the files of a package's repository. */
const filesUrl = ({ url }) => `${url.replace(/^git\+|\.git$/g, '')}/blob/HEAD/`

/**
 * Copies a package, and points the links of its README at the repository, since what they lead to is
 * not packed. A translated README stays out, because the registry might show it in place of the English.
 */
function copyToPack(name, copy) {
  const source = join(root, 'packages', name)
  const left = ['src', 'test', 'node_modules', '.cache', 'README.zh-CN.md'].map((each) =>
    join(source, each),
  )
  cpSync(source, copy, { recursive: true, filter: (path) => !left.includes(path) })
  const { repository } = JSON.parse(readFileSync(join(copy, 'package.json'), 'utf8'))
  const readme = readFileSync(join(copy, 'README.md'), 'utf8').replace(LINK, (link) =>
    /^(https?:|#)/.test(link) ? link : filesUrl(repository) + posix.join('packages', name, link),
  )
  writeFileSync(join(copy, 'README.md'), readme)
}

/** The links of a packed README that lead neither to a packed file nor to one of the repository. */
function deadLinks({ file, paths }, repository) {
  const readme = execFileSync('tar', ['-xzOf', '-', 'package/README.md'], {
    input: readFileSync(file),
    encoding: 'utf8',
  })
  const base = filesUrl(repository)
  return (readme.match(LINK) ?? []).filter((link) => {
    const [target] = link.split('#')
    if (target.startsWith(base)) return !existsSync(join(root, target.slice(base.length)))
    return !/^(https?:|$)/.test(target) && !paths.includes(posix.normalize(target))
  })
}

/** What is wrong with a tarball, each in a sentence. */
export function problemsOf({ name, version, file, size, paths }) {
  const manifest = readManifest(name)
  const { main, types = main, keywords = [], repository, publishConfig } = manifest
  const extras =
    name === '@hearsay/cli'
      ? ['systemd/hearsay.service', 'systemd/agent.env.example', 'dist/licenses.txt']
      : []
  const wanted = ['README.md', 'LICENSE', 'NOTICE', 'package.json', main, types, ...extras]
    .filter((path) => path !== undefined)
    .map((path) => path.replace('./', ''))
  const missing = wanted.filter((path) => !paths.includes(path))
  const maps = paths.filter((path) => path.endsWith('.map'))
  const others = Object.entries({ ...manifest.dependencies, ...manifest.peerDependencies }).filter(
    ([dependency, range]) => dependency.startsWith('@hearsay/') && range !== `^${version}`,
  )
  return [
    ...missing.map((path) => `has no ${path}`),
    ...maps.map((path) => `has ${path}, whose sources are not in it`),
    ...(repository?.url === undefined ? [] : deadLinks({ file, paths }, repository)).map(
      (link) => `has a dead link in its README: ${link}`,
    ),
    ...others.map(([dependency, range]) => `wants ${dependency} ${range}, not ^${version}`),
    ...(size > budgets[name] ? [`has ${size} bytes; its budget is ${budgets[name]}`] : []),
    ...(keywords.length === 0 ? ['has no keywords'] : []),
    ...(repository?.url === undefined ? ['names no repository'] : []),
    ...(publishConfig?.provenance === true ? [] : ['would be published without provenance']),
    ...(version === rootVersion() ? [] : [`is ${version}, not ${rootVersion()} as the others`]),
  ]
}

const rootVersion = () => readManifest('hearsay').version

function readManifest(name) {
  for (const folder of readdirSync(join(root, 'packages'))) {
    const file = join(root, 'packages', folder, 'package.json')
    const manifest = JSON.parse(readFileSync(file, 'utf8'))
    if (manifest.name === name) return manifest
  }
  throw new Error(`No folder of packages/ has the package ${name}.`)
}

if (import.meta.main) {
  for (const { file } of pack()) console.log(file)
}
