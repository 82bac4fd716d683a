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
import { image } from './check/image.mjs'
import { interop, migration } from './check/interop.mjs'
import { next } from './check/next.mjs'
import { NODE_RELEASES, nodeRelease } from './check/node-release.mjs'
import { packages } from './check/packages.mjs'
import { runbook } from './check/runbook.mjs'
import { evidence, simulatorOutputs, simulatorReport } from './check/simulator.mjs'
import { site } from './check/site.mjs'
import { swarm } from './check/swarm.mjs'
import { unitTests } from './check/test-report.mjs'

/** Each suite: its name, and what gives its numbers. One that breaks does not keep the next from running. */
const suites = [
  ['unit tests', unitTests],
  ['types', () => tool('node_modules/typescript/bin/tsc', '-b')],
  ['biome', () => tool('node_modules/@biomejs/biome/bin/biome', 'check', '.')],
  ['eslint', () => tool('node_modules/eslint/bin/eslint.js', '--max-warnings', '0', '.')],
  ['build', () => npmScript('build')],
  ['built packages', builtPackages],
  ['packages and a release, dry run', packages],
  ['public surface', () => typeScriptTool('scripts/surface/main.ts')],
  ['rolling deploy from the last release', () => typeScriptTool('test/upgrade/main.ts')],
  ['topics over real processes', () => tool('scripts/check/topics.mjs')],
  ['plugs over real processes', () => tool('scripts/check/plugs.mjs')],
  ['programs in documents', () => documents()],
  ['Next.js as several processes', next],
  ['examples', runExamples],
  ['dashboard in a browser', browser],
  ['web site', site],
  ['migration table', migration],
  ['deployment', deployment],
  ['image', image],
  ['simulator: a thousand seeds', swarm],
  ['interop', interop],
  ['kills under writes, short form', crash],
  ['chaos, short form', chaos],
  ['runbook and alerts', runbook],
  ['report of the simulator in a browser', simulatorReport],
  ['outputs of the simulator in its page', simulatorOutputs],
  ['evidence, short form', evidence],
  ...NODE_RELEASES.map((major) => [`a short program on Node ${major}`, () => nodeRelease(major)]),
]

const words = process.argv.slice(2)
const isNamed = (name, word) => name.toLowerCase().includes(word.toLowerCase())
const unknown = words.find((word) => !suites.some(([name]) => isNamed(name, word)))
if (unknown !== undefined) {
  if (unknown !== '--list') console.error(`No suite has "${unknown}" in its name. The suites are:`)
  for (const [name] of suites) console.log(name)
  process.exit(unknown === '--list' ? 0 : 2)
}
const chosen = suites.filter(
  ([name]) => words.length === 0 || words.some((word) => isNamed(name, word)),
)

const rows = []
for (const [name, check] of chosen) {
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

console.log('')
console.table(rows)
const sum = (column) => rows.reduce((total, row) => total + row[column], 0)
const skipped = sum('skipped')
console.log(
  `${sum('passed')} passed, ${sum('failed')} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`,
)
process.exit(sum('failed') === 0 ? 0 : 1)
