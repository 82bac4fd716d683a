// A project with the packed packages and the tools that users build them with.
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { installNpm, root, run, temporaryFolder } from '../../support/index.ts'
import { IS_ALL } from '../../support/variants.ts'

const tools = [
  'close-with-grace@2',
  // Nitro brings an older one, which the adapter would refuse.
  'crossws@0.4',
  'esbuild@0.28',
  'vite@8',
  ...(IS_ALL ? ['jest@30', 'nitro@3', 'nitropack@2', 'webpack@5'] : []),
]
const folders = ['toolkit', 'memberlist', 'kv', 'serf']

export interface Manifest {
  readonly name: string
  readonly exports: object
  readonly peerDependencies?: object
}

const manifestOf = (folder: string): Manifest =>
  JSON.parse(readFileSync(join(root, 'packages', folder, 'package.json'), 'utf8')) as Manifest

export const manifests = folders.map(manifestOf)

/** The packages that adapters import. The checkout has them. */
export const hosts = Object.keys(manifests[0].peerDependencies ?? {})

/** Returns the folder of the project, which has the programs of `fixtures`. */
export async function createProject(): Promise<string> {
  const installed = await installNpm('toolchains', ...tools)
  const project = join(installed, 'shop')
  rmSync(project, { recursive: true, force: true })
  cpSync(join(import.meta.dirname, 'fixtures'), project, { recursive: true })
  await unpackInto(project, folders)
  return project
}

/** Packs these folders of `packages/`, and unpacks the tarballs in the project's `node_modules`. */
export async function unpackInto(project: string, packages: readonly string[]): Promise<void> {
  const workspaces = packages.flatMap((folder) => ['--workspace', `packages/${folder}`])
  const pack = ['npm', 'pack', '--ignore-scripts', '--offline', '--pack-destination', project]
  await run([...pack, ...workspaces], { cwd: root })
  for (const { name } of packages.map(manifestOf)) {
    const start = new RegExp(`^${name.replace('@', '').replace('/', '-')}-\\d`)
    const tarball = readdirSync(project).filter((file) => start.test(file))
    const into = join(project, 'node_modules', name)
    mkdirSync(into, { recursive: true })
    await run(['tar', '--strip-components=1', '-C', into, '-xzf', ...tarball], { cwd: project })
  }
}

/** Copies a build to where Node finds none of our packages, but those that were left external. */
export function deploy(output: string, externals: readonly string[] = []): string {
  const folder = temporaryFolder()
  cpSync(output, folder, { recursive: true, verbatimSymlinks: true })
  for (const name of externals) {
    const link = join(folder, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(join(root, 'node_modules', name), link)
  }
  return folder
}
