import { existsSync, readFileSync, rmSync } from 'node:fs'
import { delimiter, join, relative } from 'node:path'
import { ensureChromium, howToGetChromium } from '../../packages/dashboard/browser/chromium.mjs'
import { installNpm } from '../../test/support/install.ts'
import { obstacle } from '../../test/support/isolation.ts'
import { tierOf } from '../../test/support/runner/tags.ts'
import { root, run, skip } from './commands.mjs'
import { printSlowest } from './quick.ts'
import { shuffleFlags } from './seeds.ts'

const MESSAGE_LINES = 8
const runVitest = [process.execPath, 'node_modules/vitest/vitest.mjs', 'run']

const PROJECTS = { slow: ['long'], simulation: ['simulations'] }

export function unitTests() {
  const command = ['npm', 'test', '--', ...shuffleFlags()]
  console.log(`To repeat this order of files: ${command.join(' ')}`)
  return vitest('unit', command, { tier: 'quick' })
}

export const longUnitTests = () => runTier('unit-long', 'slow')
export const simulations = () => runTier('simulations', 'simulation')

function runTier(name, tier) {
  const flags = PROJECTS[tier].map((project) => `--project=${project}`)
  return vitest(name, [...runVitest, ...flags], { tier })
}

export const quickOnOldestNode = () => onOldestNode('oldest-node-slow', 'quick', '--mode=quick')
export const httpOnOldestNode = () =>
  onOldestNode('oldest-node', 'slow', '--project=long', 'packages/agent/test/http/')

/** Runs unit tests on the oldest Node that `engines` admits. */
async function onOldestNode(check, tier, ...flags) {
  if (process.platform !== 'linux') return skip('The oldest Node is installed only on Linux.')
  const { engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const name = `node-linux-${process.arch}`
  const folder = await installNpm('oldest-node', `${name}@${engines.node.replace('>=', '')}`)
  const bin = join(folder, 'node_modules', name, 'bin')
  const command = [join(bin, 'node'), ...runVitest.slice(1)]
  const env = { ...process.env, PATH: bin + delimiter + process.env.PATH }
  return vitest(check, [...command, ...flags], { tier, env })
}

/** Files of a suite on real processes. */
export async function suite(name, files, ...options) {
  const reason = process.getuid?.() === 0 ? await obstacle() : 'This suite needs root on Linux.'
  if (reason !== undefined) return skip(reason)
  const config = '--config=test/support/runner/vitest.config.ts'
  return vitest(name, [...runVitest, config, ...options, ...files], { reporter: 'verbose' })
}

/** The page of that package, in a real browser. */
export async function inBrowser(name, ...options) {
  if ((await ensureChromium()) === undefined) return skip(howToGetChromium)
  return vitest(name, [process.execPath, `packages/${name}/browser/run.mjs`, ...options])
}

const ofSite = [...runVitest, '--config=site/test/vitest.config.ts']

/** Runs the programs of the home page and the guides, each as two processes. */
export const sitePrograms = () => vitest('site-programs', [...ofSite, 'programs.test.ts'])

/** Looks at the built web site in a browser. */
export async function sitePages() {
  if ((await ensureChromium()) === undefined) return skip(howToGetChromium)
  return vitest('site-pages', [...ofSite, 'pages.test.ts'])
}

/** Runs a command that takes the options of Vitest, and counts its tests. */
async function vitest(name, [command, ...args], { reporter = 'default', tier, env } = {}) {
  const file = join(root, `.cache/check/${name}.json`)
  rmSync(file, { force: true })
  const reporters = [`--reporter=${reporter}`, '--reporter=json', `--outputFile.json=${file}`]
  const { code } = await run(command, [...args, ...reporters], { env })
  if (!existsSync(file)) throw new Error('The tests did not run to their end.')
  const report = JSON.parse(readFileSync(file, 'utf8'))
  const failed = report.numFailedTests
  // A file that cannot be loaded, or whose hook fails, may have no test that failed.
  const broken = report.testResults.filter(
    (each) => hasFailed(each) && !each.assertionResults.some(hasFailed),
  ).length
  const isUnexplained = (code !== 0 || !report.success) && failed + broken === 0
  const skips = report.testResults.flatMap((each) => skipsIn(each, tier))
  if (tier === 'quick') printSlowest(report.testResults)
  return {
    passed: report.numPassedTests,
    failed: failed + broken + (isUnexplained ? 1 : 0),
    skipped: skips.length,
    failures: report.testResults.filter(hasFailed).flatMap(failuresIn),
    skips,
  }
}

const hasFailed = ({ status }) => status === 'failed'

function failuresIn({ name, message, assertionResults }) {
  const file = relative(root, name)
  const tests = assertionResults
    .filter(hasFailed)
    .map(({ fullName, failureMessages }) => `${file}: ${fullName}${startOf(failureMessages[0])}`)
  return tests.length > 0 ? tests : [file + startOf(message)]
}

function startOf(message = '') {
  const lines = message.split('\n').slice(0, MESSAGE_LINES)
  return lines.map((line) => `\n  ${line.slice(0, 300)}`).join('')
}

/** Vitest also lists the tests of other tiers as skipped, which other checks run. */
function skipsIn({ name, assertionResults }, tier) {
  return assertionResults
    .filter(({ tags }) => tier === undefined || tierOf(tags) === tier)
    .filter(({ status }) => status !== 'passed' && status !== 'failed')
    .map(({ fullName }) => `${relative(root, name)}: ${fullName}`)
}
