// Builds the command as one file for this machine, from the Node that runs this script.
//   npm run executable -- [--into FOLDER] [--archive [--node-license FILE]]
// The folder gets hearsay-SYSTEM-CPU/, with the executable and the files that go with it.
// --archive also packs that folder for a release, with Node's licence and a checksum.
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve, sep } from 'node:path'
import { parseArgs } from 'node:util'
import { compileFunction } from 'node:vm'
import { buildDashboard } from '../build/dashboard.mjs'
import { licensesOf } from '../build/licenses.mjs'
import { bundleCommand, type Chunk } from '../javascript.mjs'

const root = join(import.meta.dirname, '../..')
const page = join(root, 'packages/dashboard/dist')
const name = `hearsay-${process.platform}-${process.arch}`

/** The files beside the executable, and their places in the repository. */
const companions = {
  LICENSE: 'LICENSE',
  NOTICE: 'NOTICE',
  'scenario.schema.json': 'packages/simulator/scenario.schema.json',
  systemd: 'deploy/systemd',
  'licenses/dashboard.txt': 'packages/dashboard/dist/licenses.txt',
}

const loader = readFileSync(join(import.meta.dirname, 'executable-loader.cjs'), 'utf8')
const programOf = (chunk: string): string => `${loader}\nloadChunk('${chunk}')\n`

/** In the package, these modules look for files beside the program. Here those files are assets. */
const replaced = {
  'pool-program.ts': `export const poolProgram = () => ${JSON.stringify(programOf('worker.cjs'))}`,
  'built-page.ts': `import { getAssetKeys, getRawAsset } from 'node:sea'
    export const builtPage = () => getAssetKeys()
      .filter((key) => key.startsWith('page/'))
      .map((key) => [key.slice('page/'.length), new Uint8Array(getRawAsset(key))])`,
}

/** Writes the chunks and their compiled code into the folder. Returns each asset's path by its key. */
function writeAssets(chunks: readonly Chunk[], folder: string): Record<string, string> {
  const assets: Record<string, string> = {}
  const write = (key: string, content: string | Buffer): void => {
    assets[key] = join(folder, key)
    writeFileSync(assets[key], content)
  }
  // V8 does not check that the loader compiles with the same parameters.
  const parameters = ['exports', 'require', 'module', '__filename', '__dirname']
  for (const { fileName, code } of chunks) {
    const options = { filename: fileName, produceCachedData: true }
    const { cachedData } = compileFunction(code, parameters, options)
    if (cachedData === undefined) throw new Error(`V8 made no code cache for ${fileName}.`)
    write(fileName, code)
    write(`${fileName}.cache`, cachedData)
  }
  for (const file of readdirSync(page, { recursive: true, encoding: 'utf8' })) {
    const path = join(page, file)
    if (statSync(path).isFile()) assets[`page/${file.replaceAll(sep, '/')}`] = path
  }
  return assets
}

function buildExecutable(chunks: readonly Chunk[], output: string): void {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'hearsay-executable-'))
  const config = {
    main: 'hearsay.cjs',
    output,
    // Node can also mount assets as files, with `useVfs`, but that slows every command by half.
    assets: writeAssets(chunks, scratch.path),
    disableExperimentalSEAWarning: true,
    // Operators send SIGUSR1 to servers to rotate logs. Node would open a debugger for all local users.
    execArgv: ['--disable-sigusr1'],
    // NODE_OPTIONS is the only way to set the size of the heap.
    execArgvExtension: 'env',
  }
  writeFileSync(join(scratch.path, config.main), programOf('main.cjs'))
  writeFileSync(join(scratch.path, 'config.json'), JSON.stringify(config))
  execFileSync(process.execPath, ['--build-sea', 'config.json'], { cwd: scratch.path })
  // macOS on arm64 runs no program without a signature, and the change has broken Node's.
  if (process.platform === 'darwin') execFileSync('codesign', ['--force', '--sign', '-', output])
}

/** Packs the built folder, and writes a checksum that `sha256sum --check` reads. */
function archive(into: string): string {
  const file = `${name}.tar.gz`
  // When root unpacks an archive, the files get the owners that it names.
  const owners = ['--owner=0', '--group=0', '--numeric-owner']
  execFileSync('tar', [...owners, '-czf', file, name], { cwd: into })
  const path = join(into, file)
  writeFileSync(`${path}.sha256`, `${hash('sha256', readFileSync(path))}  ${file}\n`)
  return path
}

const { values } = parseArgs({
  options: {
    into: { type: 'string', default: join(root, 'dist') },
    archive: { type: 'boolean', default: false },
    'node-license': { type: 'string', default: join(process.execPath, '../../LICENSE') },
  },
})
const nodeLicense = values['node-license']
if (values.archive && !existsSync(nodeLicense)) {
  console.error(
    `An archive needs Node's licence, and ${nodeLicense} does not exist. Use a Node from nodejs.org, or name the file with --node-license.`,
  )
  process.exit(1)
}

const folder = resolve(values.into, name)
const executable = join(folder, process.platform === 'win32' ? 'hearsay.exe' : 'hearsay')
await buildDashboard()
const chunks = await bundleCommand(replaced)
rmSync(folder, { recursive: true, force: true })
mkdirSync(join(folder, 'licenses'), { recursive: true })
for (const [path, source] of Object.entries(companions)) {
  cpSync(join(root, source), join(folder, path), { recursive: true, filter: () => true })
}
const modules = chunks.flatMap(({ moduleIds }) => moduleIds)
writeFileSync(join(folder, 'licenses/packages.txt'), licensesOf(modules, root))
buildExecutable(chunks, executable)
console.log(executable)
if (values.archive) {
  cpSync(nodeLicense, join(folder, 'licenses/node.txt'), { dereference: true })
  console.log(archive(values.into))
}
