// All checks, by when schedule.ts runs them. A Vitest suite under test/ needs no entry here.
import { findSuites } from '../../test/support/runner/suites.ts'
import { IS_ALL } from '../../test/support/variants.ts'
import { install } from '../debian.mjs'
import { builtPackages } from './built-packages.mjs'
import { npmScript, outcome, tool, typeScriptTool } from './commands.mjs'
import { crash } from './crash.mjs'
import { deployment } from './deploy.mjs'
import { documents } from './documents.mjs'
import { runExamples } from './examples.mjs'
import { migration } from './go.mjs'
import { next } from './next.mjs'
import { NODE_RELEASES } from './node-release.mjs'
import { evidence, simulatorOutputs } from './simulator.mjs'
import { swarm } from './swarm.mjs'
import {
  inBrowser,
  longUnitTests,
  simulations,
  sitePages,
  suite,
  unitTests,
  unitTestsOn,
} from './vitest.mjs'
import { windows } from './windows.mjs'

const check = (name, run) => ({ name, run })
/** Slow, and about what rarely changes: only with --all, which runs every night and for a release. */
const slow = (name, run) => ({ name, run, isSlow: true })

const isSlowFile = (file) => file.endsWith('.slow.suite.ts')
/** These files only compute, so they can wait for the processor for most of a run. */
const isUntimedFile = (file) => /^test\/(api-reference|load\/(age|matrix|week))\./.test(file)

function checksOf(name, files, ...options) {
  const [quick, long] = [files.filter((file) => !isSlowFile(file)), files.filter(isSlowFile)]
  const slowName = `${name}-slow`
  return [
    ...(quick.length > 0 ? [check(name, () => suite(name, quick, ...options))] : []),
    ...(long.length > 0 ? [slow(slowName, () => suite(slowName, long, ...options))] : []),
  ]
}

const [suites, untimedSuites] = [[], []]
for (const { name, files } of findSuites()) {
  const timed = files.filter((file) => !isUntimedFile(file))
  suites.push(...checksOf(name, timed))
  const untimedName = timed.length > 0 ? `${name}-virtual` : name
  // The time limit of the whole check ends a test that hangs.
  untimedSuites.push(...checksOf(untimedName, files.filter(isUntimedFile), '--testTimeout=0'))
}
const isPrompt = ({ name }) => /^(busy-hosts|interop)\b/.test(name)
const isAlone = ({ name }) => /^(chaos|kubernetes|objects|runbook)\b/.test(name)
/** These start first, so that the others do not end long before them. */
const isLong = ({ name }) => /^(coordinators|hosts|image|integrations|load|upgrade)\b/.test(name)

const slowInBrowser = ['connection', 'everyone', 'foreign', 'now', 'thousand'].map(
  (name) => `${name}.test.ts`,
)
const fuzz = (...flags) => typeScriptTool('scripts/fuzz.mjs', ...flags)
const deployments = (...flags) => typeScriptTool('test/deployments/main.ts', ...flags)
const storeFaults = (...flags) => typeScriptTool('test/store-faults/main.ts', ...flags)
/** Each night gets seeds that no earlier night had. A failure prints how to replay its seed. */
const firstSeedOfToday = (perDay = 1_000) => perDay * Math.floor(Date.now() / 86_400_000) + 1

/** It has the machine to itself, as it has for a contributor. */
const first = [check('unit', unitTests)]

/** All later lists wait for these two, except `onSources`. */
const building = [
  check('types', () => tool('node_modules/typescript/bin/tsc', '-b')),
  check('build', () => npmScript('build')),
  // They walk the checkout, in which later checks create and remove folders.
  check('biome', () => tool('node_modules/@biomejs/biome/bin/biome', 'check', '.')),
  check('knip', () => tool('node_modules/knip/bin/knip.js', '--no-progress')),
]
const installs = [check('debian', installPrograms)]

/** It needs no build, and uses this machine's ports before the next list does. */
const onSources = [check('unit-long', longUnitTests)]

/** One at a time, since they use this machine's ports or the tarballs in dist/. */
const onThisMachine = [
  check('surface', () => typeScriptTool('scripts/surface/main.ts')),
  check('built-packages', builtPackages),
  check('add-key', () => typeScriptTool('scripts/check/add-key.ts')),
  check('documents', () => documents()),
  check('examples', runExamples),
  check('tarballs', () => tool('scripts/release.mjs', 'minor', '--dry-run', '--built')),
  check('next', () => next(['16'])),
  check('kv-crash', crash),
  check('installing', () => typeScriptTool('test/install/main.ts', '--short')),
  slow('tarballs-slow', () => tool('scripts/test-tarballs.mjs')),
  slow('next-older', () => next(['14', '15'])),
  slow('host-versions', () => typeScriptTool('scripts/check/host-versions.ts')),
  slow('installing-slow', () => typeScriptTool('test/install/main.ts')),
  slow('publishing', () => typeScriptTool('test/install/publishing.ts')),
  slow('windows', windows),
  ...NODE_RELEASES.map((major) => slow(`node-${major}`, () => unitTestsOn(major))),
]

/** They need little of the processor, but waiting for it causes a false alarm or costs a lease. */
const prompt = suites.filter(isPrompt)

/** They wait for as long as a busy machine needs. */
const patient = suites
  .filter((each) => !isPrompt(each) && !isAlone(each))
  .sort((one, other) => isLong(other) - isLong(one))

/** They need no real time, and run on what is left of the processor. */
const untimed = [
  check('eslint', () => tool('node_modules/eslint/bin/eslint.js', '--max-warnings', '0', '.')),
  check('simulations', simulations),
  ...untimedSuites,
  check('deploy-files', deployment),
  check('migration-table', migration),
  check('deployments', () => deployments('--seeds=60')),
  check('deployments-coordinator', () => deployments('--seeds=60', '--coordinator')),
  check('store-faults', () => storeFaults('--seeds=200')),
  check('simulator-outputs', simulatorOutputs),
  check('swarm', () => swarm(1, 25)),
  slow('deployments-slow', () => deployments(`--from=${firstSeedOfToday()}`)),
  slow('deployments-coordinator-slow', () =>
    deployments(`--from=${firstSeedOfToday()}`, '--coordinator'),
  ),
  slow('store-faults-slow', () =>
    storeFaults('--seeds=10000', `--from=${firstSeedOfToday(10_000)}`),
  ),
  slow('swarm-slow', () => swarm(26, 975)),
  slow('evidence', evidence),
  // Last, since they get through more rounds once the machine is calm.
  check('fuzz', () => fuzz('--seconds=10', '--seed=1')),
  slow('fuzz-slow', () => fuzz('--seconds=300')),
]

/** Last, beside untimed checks only: a busy machine fails browsers and causes false alarms. */
const alone = [
  check('dashboard', () =>
    inBrowser('dashboard', ...slowInBrowser.map((file) => `--exclude=${file}`)),
  ),
  slow('dashboard-slow', () => inBrowser('dashboard', ...slowInBrowser)),
  check('simulator-report', () => inBrowser('simulator')),
  ...suites.filter(isAlone),
]

/** The build is untimed, and the browser then runs alone. */
const siteBuild = [check('site', () => npmScript('site'))]
const onSite = [check('site-pages', sitePages)]

export const table = {
  first,
  building,
  installs,
  onSources,
  onThisMachine,
  prompt,
  patient,
  untimed,
  siteBuild,
  alone,
  onSite,
}

/** All at once, since checks that run side by side would wait for each other's apt-get. */
async function installPrograms() {
  const servers = ['pg_createcluster', 'pgbouncer', 'redis-server', 'prometheus-alertmanager']
  const tools = ['ip', 'nft', 'ping', 'openssl', 'promtool', 'serf', 'chromium', 'systemd-analyze']
  if (IS_ALL) tools.push('mariadbd-safe', 'dockerd', 'iptables', 'mmdebstrap', 'wine')
  if (IS_ALL) tools.push('containerd', 'conntrack', 'host-local')
  // Each check says for itself what it lacks.
  console.log((await install(...servers, ...tools)) ?? 'All programs are installed.')
  return outcome(true)
}
