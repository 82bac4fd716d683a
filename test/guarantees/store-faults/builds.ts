// Loads the store's real code, of this checkout or of the last release, with the file system and
// LevelDB replaced. Nothing in the product knows of it.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs'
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

export async function loadBuilds(): Promise<Builds> {
  const [today, release] = await Promise.all([load(root), load(sourcesOf(LAST_RELEASE.commit))])
  return { today, release }
}

/** A fault to plant in this checkout's store: the first text in the file is replaced by the second. */
export type Mutation = readonly [file: string, from: string, to: string]

export async function loadMutant(mutations: readonly Mutation[]): Promise<Builds> {
  const mutant = await load(root, mutations)
  return { today: mutant, release: mutant }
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
    const path = join(checkout, 'packages/kv/src', file)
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
  const { output } = await build({
    input: 'entry',
    platform: 'node',
    plugins: [plugin],
    tsconfig: false,
    transform: { target: 'node26' },
    write: false,
    output: { format: 'cjs', codeSplitting: false },
  })
  const exports = {}
  const globals = {
    exports,
    require: virtualRequire,
    VirtualLevel,
    Date: VirtualDate,
    process: virtualProcess,
  }
  const run = compileFunction(output[0].code, Object.keys(globals), { filename: `${checkout}/kv` })
  Reflect.apply(run, undefined, Object.values(globals))
  return exports as Build
}

function virtualRequire(name: string): unknown {
  if (name === 'node:fs') return fileSystem
  if (name === 'node:timers/promises') {
    return { setImmediate: () => currentProcess().operate('pause', () => undefined) }
  }
  return name === 'node:fs/promises' ? fileSystemPromises : require(name)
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
const virtualProcess: unknown = Object.create(process, {
  pid: { get: () => currentProcess().id },
  // Each process has its own list of the directories that it has open.
  [Symbol.for('hearsay.directories')]: {
    get: () => reservations.get(currentProcess()),
    set: (value: unknown) => void reservations.set(currentProcess(), value),
  },
})
