// A suite has no route out, so whatever downloads runs outside its namespaces.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { json } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'
import { find, missing } from '../../scripts/testing/debian.mjs'
import { root } from './agent.ts'
import { OUTSIDE } from './isolation.ts'
import { Process, run } from './process.ts'

export interface OutsideRequest {
  readonly command: readonly string[]
  readonly cwd: string
}

/** Runs a command on the machine's own network, with all our variables. Returns its stdout. */
export async function runOutside(command: readonly string[], cwd = root): Promise<string> {
  if (OUTSIDE === undefined) return run(command, { cwd, env: process.env })
  const socket = connect(OUTSIDE).end(JSON.stringify({ command, cwd } satisfies OutsideRequest))
  const { output = '', error } = (await json(socket)) as { output?: string; error?: string }
  if (error !== undefined) throw new Error(error)
  return output
}

/** The path of a program that `scripts/testing/debian.mjs` lists, installed if necessary. */
export async function installDebian(program: string): Promise<string> {
  if (find(program) === undefined) {
    const installer = JSON.stringify(pathToFileURL(join(root, 'scripts/testing/debian.mjs')))
    const script = `import(${installer}).then(({ install }) => install(process.argv[1]))`
    await exclusively('debian', () => runOutside([process.execPath, '--eval', script, program]))
  }
  const path = find(program)
  if (path === undefined) throw new Error(String(missing(program)))
  return path
}

/** Installs packages of conda-forge into `.cache/NAME`, once. Returns the folder of the programs. */
export async function installConda(name: string, ...packages: string[]): Promise<string> {
  const create = ['micromamba', 'create', '-y', '-q', '-c', 'conda-forge', ...packages]
  const folder = await cached(name, packages, (into) => runOutside([...create, '-p', into]))
  return join(folder, 'bin')
}

/**
 * Installs npm packages into `.cache/NAME`, once, and returns that folder. A program that is copied
 * there imports them, and the built `hearsay`.
 */
export function installNpm(name: string, ...packages: string[]): Promise<string> {
  const asOf = process.env['npm_config_before'] ?? 'newest'
  return cached(name, [...packages, asOf], (folder) => {
    // npm would keep the versions of another date.
    for (const old of ['node_modules', 'package-lock.json']) {
      rmSync(join(folder, old), { recursive: true, force: true })
    }
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }')
    const quiet = ['--no-audit', '--no-fund', '--loglevel=error']
    return runOutside(['npm', 'install', ...quiet, ...packages], folder)
  })
}

/** Fills `.cache/NAME` unless it already has these contents, and returns that folder. */
export function cached(
  name: string,
  contents: readonly string[],
  fill: (folder: string) => Promise<unknown>,
): Promise<string> {
  const folder = join(root, '.cache', name)
  const stamp = join(folder, '.installed')
  return exclusively(name, async () => {
    if (existsSync(stamp) && readFileSync(stamp, 'utf8') === contents.join()) return folder
    await fill(folder)
    writeFileSync(stamp, contents.join())
    return folder
  })
}

/** Suites run side by side on Linux, and may want the same thing at once. */
async function exclusively<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
  if (process.platform !== 'linux') return work()
  const file = join(root, '.cache', `${name}.lock`)
  mkdirSync(dirname(file), { recursive: true })
  // `cat` ends with our process, so a suite that is killed leaves no lock behind.
  const holder = new Process(['flock', file, 'cat'])
  holder.writeLine('')
  await holder.line(() => true)
  try {
    return await work()
  } finally {
    holder.child.stdin?.end()
  }
}
