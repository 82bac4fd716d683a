// Loads the store's real code, of this checkout or of the last release, on the disks of virtual
// processes. The last release gets models of the file system and of LevelDB. This checkout gets real
// files and the real SQLite, behind wrappers that add the faults. Nothing in the product knows of it.
import { execFileSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'
import { build, type Plugin } from 'rolldown'
import type { openStorage } from '../../../packages/kv/src/index.ts'
import type * as Internal from '../../../packages/kv/src/internal.ts'
import type { NativeStore } from '../../../packages/kv/src/stores/native-store.ts'
import { sources } from '../../../scripts/typescript-hooks.mjs'
import { LAST_RELEASE } from '../../compatibility/upgrade/release.ts'
import { fileSystem, fileSystemPromises } from './disk/file-system.ts'
import { VirtualLevel } from './disk/level.ts'
import { Mount } from './disk/mount.ts'
import { realFileSystem } from './disk/real-files.ts'
import { FaultyDatabase } from './disk/sqlite.ts'
import { workerFor } from './disk/thread.ts'
import { currentProcess } from './scheduler.ts'

export type Build = typeof Internal & {
  readonly NativeStore: typeof NativeStore
  readonly openStorage: typeof openStorage
}

export type Version = 'today' | 'release'
export type Builds = Readonly<Record<Version, Build>>

const root = join(import.meta.dirname, '../../..')
const require = createRequire(import.meta.url)

/** The storage lets a turn of the event loop pass, which must be a step of the virtual process. */
const virtualTurns: Mutation = [
  '../../memberlist/src/clock.ts',
  'return new Promise((resolve) => realTimers.setImmediate(resolve))',
  "return require('node:timers/promises').setImmediate()",
]

let lastRelease: Promise<Build> | undefined

export function loadBuilds(): Promise<Builds> {
  return loadMutant([])
}

/** A fault to plant in this checkout's store: the first text in the file is replaced by the second. */
export type Mutation = readonly [file: string, from: string, to: string]

export async function loadMutant(mutations: readonly Mutation[]): Promise<Builds> {
  lastRelease ??= load(sourcesOf(LAST_RELEASE.commit))
  const [today, release] = await Promise.all([load(root, mutations), lastRelease])
  return { today, release }
}

function sourcesOf(commit: string): string {
  const folder = join(root, '.cache', `store-sources-${commit}`)
  if (existsSync(folder)) return folder
  const paths = ['packages/kv/src', 'packages/memberlist/src', 'packages/input/src']
  const input = execFileSync('git', ['archive', commit, ...paths], {
    cwd: root,
    maxBuffer: 2 ** 30,
  })
  mkdirSync(join(root, '.cache'), { recursive: true })
  const unfinished = mkdtempSync(`${folder}-`)
  execFileSync('tar', ['-x'], { cwd: unfinished, input })
  try {
    renameSync(unfinished, folder)
  } catch (error) {
    // Another job was faster.
    if (!existsSync(folder)) throw error
    rmSync(unfinished, { recursive: true })
  }
  return folder
}

async function load(checkout: string, mutations: readonly Mutation[] = []): Promise<Build> {
  const kv = (file: string): string => JSON.stringify(join(checkout, 'packages/kv/src', file))
  const modules = new Map([
    [
      'entry',
      `export * from ${kv('internal.ts')}
       export { openStorage } from ${kv('index.ts')}
       export { NativeStore } from ${kv('stores/native-store.ts')}`,
    ],
    ['classic-level', 'export const ClassicLevel = VirtualLevel'],
  ])
  for (const [file, from, to] of [virtualTurns, ...mutations]) {
    // The bundler follows symbolic links, and would not find a replacement under the link's path.
    const path = realpathSync(join(checkout, 'packages/kv/src', file))
    const source = readFileSync(path, 'utf8')
    if (!source.includes(from)) throw new Error(`${file} no longer contains: ${from}`)
    modules.set(path, source.replace(from, to))
  }
  const plugin: Plugin = {
    name: 'store',
    resolveId: (name) => {
      const source = sources.get(name)
      if (source !== undefined) return join(checkout, 'scripts', source)
      return modules.has(name) ? name : undefined
    },
    load: (name) => modules.get(name),
  }
  const compile = async (input: string): Promise<(globals: object) => unknown> => {
    const { output } = await build({
      input,
      platform: 'node',
      plugins: [plugin],
      tsconfig: false,
      transform: { target: 'node26' },
      write: false,
      output: { format: 'cjs', codeSplitting: false },
    })
    let run: ReturnType<typeof compileFunction> | undefined
    return (given) => {
      const __filename = join(checkout, 'kv')
      const globals = { exports: {}, __filename, VirtualLevel, Date: VirtualDate, ...given }
      run ??= compileFunction(output[0].code, Object.keys(globals), { filename: __filename })
      Reflect.apply(run, undefined, Object.values(globals))
      return globals.exports
    }
  }
  const main = await compile('entry')
  if (checkout !== root) return main(withModules(MODELS)) as Build
  const thread = await compile(join(root, 'packages/kv/src/storage/thread/worker.ts'))
  const Worker = workerFor((threads, timers) => {
    thread({ ...timers, ...withModules({ ...REAL, 'node:worker_threads': threads }) })
  })
  const built = main(
    withModules({ ...REAL, 'node:worker_threads': { ...require('node:worker_threads'), Worker } }),
  ) as Build
  return {
    ...built,
    openStorage: () => built.openStorage(join(new Mount(currentProcess()).path, 'kv')),
  }
}

const timers = { setImmediate: () => currentProcess().operate('pause', () => undefined) }
const MODELS = {
  'node:fs': fileSystem,
  'node:fs/promises': fileSystemPromises,
  'node:timers/promises': timers,
}
const REAL = {
  'node:fs': realFileSystem,
  'node:sqlite': { DatabaseSync: FaultyDatabase },
  'node:timers/promises': timers,
}

function withModules(replaced: Readonly<Record<string, unknown>>): object {
  const value = (name: string): unknown => replaced[name] ?? require(name)
  return { require: value, process: Object.create(virtualProcess, { getBuiltinModule: { value } }) }
}

/** The storage names folders after the time and the process id. */
class VirtualDate extends Date {
  constructor(ms = VirtualDate.now()) {
    super(ms)
  }

  static override now(): number {
    return Math.floor(currentProcess().wallNow())
  }
}

const reservations = new WeakMap<object, unknown>()
const virtualProcess: object = Object.create(process, {
  pid: { get: () => currentProcess().id },
  // Each process has its own list of the directories that it has open.
  [Symbol.for('hearsay.directories')]: {
    get: () => reservations.get(currentProcess()),
    set: (value: unknown) => void reservations.set(currentProcess(), value),
  },
})
