// Everything that CI does, or only the suites whose names contain one of the given words:
//   npm run check -- [--list] [name ...]
// Most suites use the built packages, so name `build` too after a change. Nothing is tried twice.
// The last line adds all up:
//   N passed, N failed[, N skipped]
// A tool that must be content counts as one; a suite counts its tests.
import { browser } from './check/browser.mjs'
import { builtPackages } from './check/built-packages.mjs'
import { chaos } from './check/chaos.mjs'
import { npmScript, tool, typeScriptTool } from './check/commands.mjs'
import { crash } from './check/crash.mjs'
import { deployment } from './check/deploy.mjs'
import { documents } from './check/documents.mjs'
import { runExamples } from './check/examples.mjs'
import { hosts } from './check/hosts.mjs'
import { image } from './check/image.mjs'
import { interop, migration } from './check/interop.mjs'
import { next } from './check/next.mjs'
import { NODE_RELEASES, nodeRelease } from './check/node-release.mjs'
import { packages, windows } from './check/packages.mjs'
import { runbook } from './check/runbook.mjs'
import { evidence, simulatorOutputs, simulatorReport } from './check/simulator.mjs'
import { site } from './check/site.mjs'
import { swarm } from './check/swarm.mjs'
import { unitTests } from './check/test-report.mjs'

const suite = (name) =>
  tool('node_modules/vitest/vitest.mjs', 'run', '-c=test/support/runner/vitest.config.ts', name)

/** Each suite: its name, and what gives its numbers. One that breaks does not keep the next from running. */
const suites = [
  ['unit tests', unitTests],
  ['types', () => tool('node_modules/typescript/bin/tsc', '-b')],
  ['build', () => npmScript('build')],
  ['built packages', builtPackages],
  ['packages and a release, dry run', packages],
  ['installing', () => typeScriptTool('test/install/main.ts')],
  ["Windows' Node under Wine", windows],
  ['rolling deploy from the last release', () => suite('upgrade')],
  ['topics over real processes', () => tool('scripts/check/topics.mjs')],
  ['adding a key to a running cluster', () => typeScriptTool('scripts/check/add-key.ts')],
  ['adapters over real processes', () => tool('scripts/check/plugs.mjs')],
  ['coordinators on real servers', () => suite('coordinators')],
  ['programs in documents', () => documents()],
  ['Next.js as several processes', next],
  ['adapters on host versions', () => typeScriptTool('scripts/check/host-versions.ts')],
  ['examples', runExamples],
  ['dashboard in a browser', browser],
  ['web site', site],
  ['image', image],
  ['interop', interop],
  ['kills under writes, short form', crash],
  ['applications on several hosts', hosts],
  ['chaos, short form', chaos],
  ['runbook and alerts', runbook],
  ['report of the simulator in a browser', simulatorReport],
  ...NODE_RELEASES.map((major) => [`a short program on Node ${major}`, () => nodeRelease(major)]),
]

/** A busy machine cannot fail these, so they come last and run two at a time. */
const untimed = [
  ['eslint', () => tool('node_modules/eslint/bin/eslint.js', '--max-warnings', '0', '.')],
  ['biome', () => tool('node_modules/@biomejs/biome/bin/biome', 'check', '.')],
  ['public surface', () => typeScriptTool('scripts/surface/main.ts')],
  ['migration table', migration],
  ['deployment', deployment],
  ['outputs of the simulator in its page', simulatorOutputs],
  ['evidence, short form', evidence],
  ['random deployments', () => typeScriptTool('test/deployments/main.ts')],
  ['simulator: a thousand seeds', swarm],
]

const names = [...suites, ...untimed].map(([name]) => name)
const words = process.argv.slice(2)
const isNamed = (name, word) => name.toLowerCase().includes(word.toLowerCase())
const unknown = words.find((word) => !names.some((name) => isNamed(name, word)))
if (unknown !== undefined) {
  if (unknown !== '--list') console.error(`No suite has "${unknown}" in its name. The suites are:`)
  for (const name of names) console.log(name)
  process.exit(unknown === '--list' ? 0 : 2)
}
const isChosen = ([name]) => words.length === 0 || words.some((word) => isNamed(name, word))

const rows = []
async function runAll(queue) {
  for (const [name, check] of queue) {
    console.log(`\n=== ${name}`)
    const startedAt = performance.now()
    let result
    try {
      result = await check()
    } catch (error) {
      console.error(error.message)
      result = { passed: 0, failed: 1, skipped: 0 }
    }
    rows.push({ name, ...result, seconds: Math.round((performance.now() - startedAt) / 1_000) })
  }
}

await runAll(suites.filter(isChosen))
const queue = untimed.filter(isChosen).values()
await Promise.all([runAll(queue), runAll(queue)])

console.log('')
console.table(rows)
const sum = (column) => rows.reduce((total, row) => total + row[column], 0)
const skipped = sum('skipped')
console.log(
  `${sum('passed')} passed, ${sum('failed')} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`,
)
process.exit(sum('failed') === 0 ? 0 : 1)
