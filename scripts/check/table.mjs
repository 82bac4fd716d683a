// All checks, by when they run. A Vitest suite under test/ needs no entry here.
import { interopNames } from '../../interop/run.mjs'
import { findSuites } from '../../test/support/runner/suites.ts'
import { install } from '../debian.mjs'
import { builtPackages } from './built-packages.mjs'
import { npmScript, outcome, tool, typeScriptTool } from './commands.mjs'
import { crash } from './crash.mjs'
import { deployment } from './deploy.mjs'
import { documents } from './documents.mjs'
import { runExamples } from './examples.mjs'
import { image } from './image.mjs'
import { interop, migration } from './interop.mjs'
import { next } from './next.mjs'
import { nodeReleases } from './node-release.mjs'
import { windows } from './packages.mjs'
import { evidence, simulatorOutputs } from './simulator.mjs'
import { swarm } from './swarm.mjs'
import { inBrowser, longUnitTests, site, suite, unitTests } from './vitest.mjs'

const check = (name, run) => ({ name, run })
/** Slow, and about what rarely changes: only with --all, which a release runs. */
const slow = (name, run) => ({ name, run, isSlow: true })

const isSlowFile = (file) => file.endsWith('.slow.suite.ts')
const suites = findSuites().flatMap(({ name, files }) => {
  const [quick, long] = [files.filter((file) => !isSlowFile(file)), files.filter(isSlowFile)]
  return [
    ...(quick.length > 0 ? [check(name, () => suite(name, quick))] : []),
    ...(long.length > 0 ? [slow(`${name}-slow`, () => suite(`${name}-slow`, long))] : []),
  ]
})
/** These suites look for false alarms, which a busy machine would cause. */
const isSensitive = ({ name }) => /^(chaos|runbook)\b/.test(name)

/** Large Go programs that a fresh machine must first build or fetch. */
const products = ['consul', 'dskit', 'serf-layer']

/** Stages that all else waits for, one after the other. */
export const prelude = [
  [check('unit', unitTests)],
  [
    check('types', () => tool('node_modules/typescript/bin/tsc', '-b')),
    check('biome', () => tool('node_modules/@biomejs/biome/bin/biome', 'check', '.')),
    check('debian', installPrograms),
  ],
  [check('build', () => npmScript('build'))],
]

/** They only read the code, so they report before the suites start. */
export const lint = [
  check('eslint', () => tool('node_modules/eslint/bin/eslint.js', '--max-warnings', '0', '.')),
  check('surface', () => typeScriptTool('scripts/surface/main.ts')),
  check('migration-table', migration),
  check('deploy-files', deployment),
]

/** One at a time, since they use this machine's ports or need the processor promptly. */
export const sensitive = [
  check('unit-long', longUnitTests),
  check('built-packages', builtPackages),
  check('node-releases', nodeReleases),
  check('add-key', () => typeScriptTool('scripts/check/add-key.ts')),
  check('documents', () => documents()),
  check('examples', runExamples),
  check('packages', () => tool('scripts/release.mjs', 'minor', '--dry-run', '--built')),
  check('next', () => next(['16'])),
  check('kv-crash', crash),
  slow('interop-products', () => interop(...products)),
  slow('next-older', () => next(['14', '15'])),
  slow('host-versions', () => typeScriptTool('scripts/check/host-versions.ts')),
  slow('installing', () => typeScriptTool('test/install/main.ts')),
  slow('windows', windows),
  slow('image', image),
]

/** Beside those. They wait for as long as a busy machine needs. */
export const patient = suites.filter((each) => !isSensitive(each))

/** In virtual time, on what is left of the processor. */
export const untimed = [
  check('deployments', () => typeScriptTool('test/deployments/main.ts')),
  check('simulator-outputs', simulatorOutputs),
  check('swarm', () => swarm(1, 50)),
  slow('swarm-slow', () => swarm(51, 950)),
  slow('evidence', evidence),
]

/** Last, with the machine to themselves: a busy one fails browsers and causes false alarms. */
export const alone = [
  check('interop', () => interop(...interopNames.filter((name) => !products.includes(name)))),
  slow('dashboard', () => inBrowser('dashboard')),
  check('site', site),
  ...suites.filter(isSensitive),
  slow('simulator-report', () => inBrowser('simulator')),
]

/** All at once, since checks that run side by side would wait for each other's apt-get. */
async function installPrograms() {
  const servers = ['pg_createcluster', 'pgbouncer', 'redis-server', 'prometheus-alertmanager']
  const tools = ['ip', 'nft', 'ping', 'openssl', 'promtool', 'serf', 'chromium']
  // Each check says for itself what it lacks.
  console.log((await install(...servers, ...tools)) ?? 'All programs are installed.')
  return outcome(true)
}
