// All checks, by when schedule.ts runs them. A Vitest suite under test/ needs no entry here.
import { ensureChromium } from '../../packages/dashboard/browser/chromium.mjs'
import { findSuites } from '../../test/support/runner/suites.ts'
import { IS_ALL } from '../../test/support/variants.ts'
import { install } from '../testing/debian.mjs'
import { builtPackages } from './built-packages.mjs'
import { npmScript, outcome, tool, typeScriptTool } from './commands.mjs'
import { crash } from './crash.mjs'
import { deployment, manifests } from './deploy.mjs'
import { documents } from './documents.mjs'
import { runExamples } from './examples.mjs'
import { migration } from './go.mjs'
import { next } from './next.mjs'
import { firstSeed } from './seeds.ts'
import { evidence, simulatorOutputs } from './simulator.mjs'
import { swarm } from './swarm.mjs'
import {
  httpOnOldestNode,
  inBrowser,
  longUnitTests,
  quickOnOldestNode,
  simulations,
  sitePages,
  sitePrograms,
  suite,
  unitTests,
} from './vitest.mjs'
import { windows } from './windows.mjs'

/** @param group a folder of test/, or `sources` or `browser`. Its name runs all its checks. */
const check = (group, name, run) => ({ group, name, run })
/** Slow, and about what rarely changes: only with --all, which runs every night and for a release. */
const slow = (group, name, run) => ({ group, name, run, isSlow: true })

const isSlowFile = (file) => file.endsWith('.slow.suite.ts')
/** These files only compute, so they can wait for the processor for most of a run. */
const isUntimedFile = (file) => /\/(api-reference|load\/(age|matrix|week))\./.test(file)

function checksOf(group, name, files, ...options) {
  const [quick, long] = [files.filter((file) => !isSlowFile(file)), files.filter(isSlowFile)]
  const slowName = `${name}-slow`
  return [
    ...(quick.length > 0 ? [check(group, name, () => suite(name, quick, ...options))] : []),
    ...(long.length > 0 ? [slow(group, slowName, () => suite(slowName, long, ...options))] : []),
  ]
}

const [suites, untimedSuites] = [[], []]
for (const { group, name, files } of findSuites()) {
  const timed = files.filter((file) => !isUntimedFile(file))
  suites.push(...checksOf(group, name, timed))
  const untimedName = timed.length > 0 ? `${name}-virtual` : name
  // The time limit of the whole check ends a test that hangs.
  untimedSuites.push(
    ...checksOf(group, untimedName, files.filter(isUntimedFile), '--testTimeout=0'),
  )
}
const isPrompt = ({ name }) => /^(busy-hosts|dead-connections|interop)\b/.test(name)
const isAlone = ({ name }) => /^(chaos|kubernetes|objects|runbook|workers-slow)\b/.test(name)
/** The last of these start first, so that the other suites do not end long before them. */
const byLength = [
  'executable',
  'shutdown',
  'real-hosts',
  'store',
  'integrations',
  'old-age',
  'image',
  'coordinators',
  'upgrade',
]
const rankOf = ({ name }) => byLength.indexOf(name.replace(/-slow$/, ''))

const slowInBrowser = [
  'advice',
  'application',
  'connection',
  'current',
  'everyone',
  'foreign',
  'in-use',
  'key-list',
  'notices',
  'now',
  'overwriting',
  'rotation',
  'saving',
  'store-states',
  'thousand',
].map((name) => `${name}.test.ts`)
const fuzz = (...flags) => typeScriptTool('scripts/testing/fuzz.mjs', ...flags)
const deployments = (...flags) =>
  typeScriptTool('test/guarantees/virtual-deployments/main.ts', ...flags)
const storeFaults = (...flags) => typeScriptTool('test/guarantees/store-faults/main.ts', ...flags)
const seeds = (usually, withAll) => `--seeds=${IS_ALL ? withAll : usually}`
/** A second job would spend as long on warming up as on its seeds. */
const sampleDeployments = (...flags) => deployments(seeds(8, 60), '--jobs=1', ...flags)
const onSlowLines = (...flags) =>
  deployments('--slow-lines', '--seeds=100', `--from=${firstSeed()}`, ...flags)

/** It has the machine to itself, as it has for a contributor. */
const first = [check('sources', 'unit', unitTests)]

/** All later lists wait for these two, but `onSources` only for the installs. */
const building = [
  check('sources', 'types', () => tool('node_modules/@typescript/native/bin/tsc', '-b')),
  check('sources', 'build', () => npmScript('build')),
  // They walk the checkout, in which later checks create and remove folders.
  check('sources', 'biome', () => tool('node_modules/@biomejs/biome/bin/biome', 'check', '.')),
  check('sources', 'knip', () => tool('node_modules/knip/bin/knip.js', '--no-progress')),
]
const installs = [check('support', 'debian', installPrograms)]

/** They need no build, and use this machine's ports before the next list does. */
const onSources = [
  check('sources', 'unit-long', longUnitTests),
  slow('compatibility', 'oldest-node', httpOnOldestNode),
  slow('compatibility', 'oldest-node-slow', quickOnOldestNode),
]

/** One at a time, since they use this machine's ports or the tarballs in dist/. */
const onThisMachine = [
  check('packaging', 'built-packages', builtPackages),
  check('operations', 'add-key', () => typeScriptTool('scripts/check/add-key.ts')),
  check('manual', 'documents', () => documents()),
  check('manual', 'examples', runExamples),
  check('packaging', 'tarballs', () => tool('scripts/packages/test-tarballs.mjs', '--short')),
  check('applications', 'next', () => next(['16'])),
  check('guarantees', 'kv-crash', crash),
  check('packaging', 'installing', () =>
    typeScriptTool('test/packaging/install/main.ts', '--short'),
  ),
  slow('packaging', 'tarballs-slow', () => tool('scripts/packages/test-tarballs.mjs')),
  slow('applications', 'next-older', () => next(['14', '15'])),
  slow('compatibility', 'host-versions', () => typeScriptTool('scripts/check/host-versions.ts')),
  slow('packaging', 'installing-slow', () => typeScriptTool('test/packaging/install/main.ts')),
  slow('packaging', 'entry-types', () => typeScriptTool('test/packaging/install/types.ts')),
  slow('packaging', 'publishing', () => typeScriptTool('test/packaging/install/publishing.ts')),
  slow('compatibility', 'windows', windows),
]

/** They need little of the processor, but waiting for it causes a false alarm or costs a lease. */
const prompt = suites.filter(isPrompt)

/** They wait for as long as a busy machine needs. */
const patient = suites
  .filter((each) => !isPrompt(each) && !isAlone(each))
  .sort((one, other) => rankOf(other) - rankOf(one))

/** They need no real time, and run on what is left of the processor. */
const untimed = [
  check('sources', 'oxlint', () => tool('node_modules/oxlint/bin/oxlint')),
  // It comes early, since it fills Go's cache for the suites.
  check('manual', 'migration-table', migration),
  check('sources', 'simulations', simulations),
  ...untimedSuites,
  check('compatibility', 'surface', () => typeScriptTool('scripts/surface/main.ts')),
  check('operations', 'deploy-files', deployment),
  check('guarantees', 'deployments', () => sampleDeployments()),
  check('guarantees', 'deployments-coordinator', () => sampleDeployments('--coordinator')),
  check('guarantees', 'deployments-mixed', () => sampleDeployments('--last-release')),
  check('guarantees', 'deployments-mixed-coordinator', () =>
    sampleDeployments('--last-release', '--coordinator'),
  ),
  check('guarantees', 'deployments-hosts', () => deployments(seeds(11, 60), '--jobs=1', '--hosts')),
  check('guarantees', 'store-faults', () => storeFaults(seeds(60, 200))),
  check('guarantees', 'store-lines', () => storeFaults(seeds(6, 12), '--slow-lines')),
  check('guarantees', 'store-conditions', () => storeFaults(seeds(12, 30), '--conditional')),
  check('guarantees', 'store-deploys', () => storeFaults(seeds(6, 15), '--deploys')),
  check('manual', 'simulator-outputs', simulatorOutputs),
  check('sources', 'swarm', () => swarm(1, 4)),
  slow('operations', 'deploy-manifests', manifests),
  slow('guarantees', 'deployments-slow', () => deployments(`--from=${firstSeed()}`)),
  slow('guarantees', 'deployments-coordinator-slow', () =>
    deployments(`--from=${firstSeed()}`, '--coordinator'),
  ),
  slow('guarantees', 'deployments-hosts-slow', () =>
    deployments(`--from=${firstSeed()}`, '--hosts'),
  ),
  slow('guarantees', 'deployments-lines', () => onSlowLines()),
  slow('guarantees', 'deployments-coordinator-lines', () => onSlowLines('--coordinator')),
  slow('guarantees', 'store-faults-slow', () =>
    storeFaults('--seeds=10000', `--from=${firstSeed(10_000)}`),
  ),
  slow('guarantees', 'store-conditions-slow', () =>
    storeFaults('--seeds=2000', `--from=${firstSeed(2_000)}`, '--conditional'),
  ),
  slow('guarantees', 'store-deploys-slow', () =>
    storeFaults('--seeds=500', `--from=${firstSeed(500)}`, '--deploys'),
  ),
  slow('guarantees', 'store-lines-slow', () =>
    storeFaults('--seeds=300', `--from=${firstSeed()}`, '--slow-lines'),
  ),
  slow('sources', 'swarm-slow', () => swarm(5, 996)),
  slow('manual', 'evidence', evidence),
  // Last, since they get through more rounds once the machine is calm.
  check('sources', 'fuzz', () => fuzz('--seconds=5', '--seed=1')),
  slow('sources', 'fuzz-slow', () => fuzz('--seconds=300', `--seed=${firstSeed()}`)),
]

/** Beside untimed checks only: a busy machine fails browsers and causes false alarms. */
const alone = [
  check('browser', 'dashboard', () =>
    inBrowser('dashboard', ...slowInBrowser.map((file) => `--exclude=${file}`)),
  ),
  slow('browser', 'dashboard-slow', () => inBrowser('dashboard', ...slowInBrowser)),
  slow('browser', 'simulator-report', () => inBrowser('simulator')),
  check('manual', 'site-programs', sitePrograms),
  ...suites.filter(isAlone),
]

/** The build is untimed, and the browser then runs alone. */
const siteBuild = [slow('browser', 'site', () => npmScript('site'))]
const onSite = [slow('browser', 'site-pages', sitePages)]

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
  const tools = ['ip', 'nft', 'ping', 'openssl', 'promtool', 'serf', 'strace', 'systemd-analyze']
  if (IS_ALL) tools.push('mariadbd-safe', 'dockerd', 'iptables', 'mmdebstrap', 'wine', 'ld')
  if (IS_ALL) tools.push('containerd', 'conntrack', 'host-local')
  // Each check says for itself what it lacks.
  console.log((await install(...servers, ...tools)) ?? 'All programs are installed.')
  // The headless shell is smaller and faster than the whole browser, but Ubuntu does not have it.
  console.log((await install('chromium-headless-shell')) ?? 'So is the headless shell.')
  await ensureChromium()
  return outcome(true)
}
