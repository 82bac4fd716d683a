// Runs processes of the last release in this checkout's virtual world. They have the release's own
// toolkit, gossip and store, and share only the machines, the network and the coordinator.
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'
import * as virtual from '@hearsay/virtual'
import { build, type Plugin } from 'rolldown'
import type { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import * as coordinator from '../../../packages/toolkit/src/testing/virtual-coordinator.ts'
import { sources } from '../../../scripts/typescript-hooks.mjs'
import { LAST_RELEASE } from '../../compatibility/upgrade/release.ts'

/** Like `Deployment.start`. */
export type Start = (
  world: Deployment,
  ...given: Parameters<Deployment['start']>
) => ReturnType<Deployment['start']>

type Feature = Parameters<ReturnType<Start>['node']['use']>[0]
type Bundle = Partial<Record<string, Feature>> & { readonly Deployment: typeof Deployment }

const root = join(import.meta.dirname, '../../..')
const require = createRequire(import.meta.url)
const COORDINATOR = './virtual-coordinator.ts'
const shared = new Map<string, unknown>([
  ['@hearsay/virtual', virtual],
  [COORDINATOR, coordinator],
])
/** The deployment, and the features that the checkers look into. */
const EXPORTS = {
  Deployment: 'testing/deployment.ts',
  Leasing: 'leases/leasing.ts',
  Limiters: 'limiter/limiters.ts',
  Shutdown: 'node/lifecycle/shutdown.ts',
}

let loading: Promise<Start> | undefined

export function loadLastRelease(): Promise<Start> {
  loading ??= load().then((bundle) => (world, ...given) => {
    const process = bundle.Deployment.prototype.start.apply(world, given)
    const use = process.node.use.bind(process.node)
    process.node.use = (feature) => use((bundle[feature.name] ?? feature) as typeof feature)
    return process
  })
  return loading
}

async function load(): Promise<Bundle> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'hearsay-release-'))
  const input = execFileSync('git', ['archive', LAST_RELEASE.commit, 'packages'], {
    cwd: root,
    maxBuffer: 2 ** 30,
  })
  execFileSync('tar', ['-x'], { cwd: folder.path, input })
  const exports = {}
  const run = compileFunction(await bundle(folder.path), ['exports', 'require'])
  Reflect.apply(run, undefined, [
    exports,
    (name: string): unknown => shared.get(name) ?? require(name),
  ])
  return exports as Bundle
}

async function bundle(folder: string): Promise<string> {
  const entry = Object.entries(EXPORTS).map(
    ([name, file]) =>
      `export { ${name} } from ${JSON.stringify(join(folder, 'packages/toolkit/src', file))}`,
  )
  const plugin: Plugin = {
    name: 'release',
    resolveId: (name) => {
      if (shared.has(name)) return { id: name, external: 'absolute' }
      const source = sources.get(name)
      if (source !== undefined) return join(folder, 'scripts', source)
      return name === 'entry' ? name : undefined
    },
    load: (name) => (name === 'entry' ? entry.join('\n') : undefined),
  }
  const { output } = await build({
    input: 'entry',
    platform: 'node',
    plugins: [plugin],
    tsconfig: false,
    logLevel: 'silent',
    transform: { target: 'node26' },
    write: false,
    output: { format: 'cjs', codeSplitting: false },
  })
  return output[0].code
}
