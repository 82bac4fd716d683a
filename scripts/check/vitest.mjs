import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { ensureChromium, howToGetChromium } from '../../packages/dashboard/browser/chromium.mjs'
import { obstacle } from '../../test/support/isolation.ts'
import { root, run, skip } from './commands.mjs'
import { NODE_RELEASES, nodeOf } from './node-release.mjs'
import { timed } from './quick.ts'

const MESSAGE_LINES = 8
const runVitest = [process.execPath, 'node_modules/vitest/vitest.mjs', 'run']

export async function unitTests() {
  const { result, problem } = await timed(() => vitest('unit', ['npm', 'test', '--']))
  if (problem === undefined) return result
  return { ...result, failed: result.failed + 1, failures: [...result.failures, problem] }
}

export const longUnitTests = () => vitest('unit-long', [...runVitest, '--project=long'])
export const simulations = () => vitest('simulations', [...runVitest, '--project=simulations'])

/** The unit tests on another release of Node. Only the newest also runs the simulations. */
export async function unitTestsOn(major) {
  const node = await nodeOf(major)
  if (node === undefined) return skip(`Node ${major} cannot be installed on this machine.`)
  const projects = major === NODE_RELEASES.at(-1) ? [] : ['--project=!simulations']
  return vitest(`node-${major}`, [node, ...runVitest.slice(1), ...projects])
}

/** Files of a suite on real processes. */
export async function suite(name, files, ...options) {
  const reason = process.getuid?.() === 0 ? await obstacle() : 'This suite needs root on Linux.'
  if (reason !== undefined) return skip(reason)
  const config = '--config=test/support/runner/vitest.config.ts'
  return vitest(name, [...runVitest, config, ...options, ...files], 'verbose')
}

/** The page of that package, in a real browser. */
export async function inBrowser(name, ...options) {
  if ((await ensureChromium()) === undefined) return skip(howToGetChromium)
  return vitest(name, [process.execPath, `packages/${name}/browser/run.mjs`, ...options])
}

/** Runs the programs on the built web site, and looks at it in a browser. */
export async function sitePages() {
  if ((await ensureChromium()) === undefined) return skip(howToGetChromium)
  return vitest('site-pages', [...runVitest, '--config=site/test/vitest.config.ts'])
}

/** Runs a command that takes the options of Vitest, and counts its tests. */
async function vitest(name, [command, ...args], reporter = 'default') {
  const file = join(root, `.cache/check/${name}.json`)
  rmSync(file, { force: true })
  const reporters = [`--reporter=${reporter}`, '--reporter=json', `--outputFile.json=${file}`]
  const { code } = await run(command, [...args, ...reporters])
  if (!existsSync(file)) throw new Error('The tests did not run to their end.')
  const report = JSON.parse(readFileSync(file, 'utf8'))
  const failed = report.numFailedTests
  // A file that cannot be loaded, or whose hook fails, may have no test that failed.
  const broken = report.testResults.filter(
    (each) => hasFailed(each) && !each.assertionResults.some(hasFailed),
  ).length
  const isUnexplained = (code !== 0 || !report.success) && failed + broken === 0
  return {
    passed: report.numPassedTests,
    failed: failed + broken + (isUnexplained ? 1 : 0),
    skipped: report.numPendingTests + report.numTodoTests,
    failures: report.testResults.filter(hasFailed).flatMap(failuresIn),
    skips: report.testResults.flatMap(skipsIn),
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

function skipsIn({ name, assertionResults }) {
  return assertionResults
    .filter(({ status }) => status !== 'passed' && status !== 'failed')
    .map(({ fullName }) => `${relative(root, name)}: ${fullName}`)
}
