// What CI runs. The last line adds all up: N passed, N failed[, N skipped]
//   npm run check -- [--all] [--nightly] [--list] [GROUP or NAME ...]
// Seeds and npm packages are fixed. Only --nightly draws new seeds and takes the newest packages.
// Most checks use the built packages, so name `build` too after a change. Nothing is tried twice.
import { parseArgs } from 'node:util'
import { Runner, summarize } from './check/runner.ts'
import { schedule } from './check/schedule.ts'
import { table } from './check/table.mjs'
import { lockVersions } from './check/versions.ts'

const { values, positionals: names } = parseArgs({
  options: {
    all: { type: 'boolean' },
    nightly: { type: 'boolean' },
    list: { type: 'boolean' },
    run: { type: 'string' },
  },
  allowPositionals: true,
})
const checks = Object.values(table).flat()
// A suite is named after its folder, and would never run if another check had that name.
const twin = checks.find((one) => checks.find(({ name }) => name === one.name) !== one)
if (twin !== undefined) throw new Error(`Two checks are called "${twin.name}". Rename one.`)

if (values.run !== undefined) {
  const counts = await checks.find(({ name }) => name === values.run).run()
  process.send(counts, () => process.exit())
} else {
  const unknown = names.find(
    (name) => !checks.some((check) => [check.name, check.group].includes(name)),
  )
  if (unknown !== undefined) console.error(`There is no check "${unknown}". The checks are:`)
  if (unknown !== undefined || values.list) {
    const lines = checks.map(
      ({ group, name, isSlow }) => `${group.padEnd(14)}${name}${isSlow ? ' (with --all)' : ''}`,
    )
    console.log(lines.sort().join('\n'))
    process.exitCode = unknown === undefined ? 0 : 2
  } else await runChosen()
}

function chosen(some) {
  const isChosen = ({ group, name, isSlow }) =>
    names.includes(name) ||
    ((names.length === 0 || names.includes(group)) && (values.all || !isSlow))
  return some.filter(isChosen).map(({ name }) => name)
}

async function runChosen() {
  const runner = new Runner(chosen(checks).length)
  // Beside the slow checks, those of low priority can wait for most of the run. The further variants
  // that --all adds to an ordinary suite need the longer limit too.
  const hasSlow = chosen(checks.filter(({ isSlow }) => isSlow)).length > 0
  if (hasSlow || values.all) process.env.CHECK_TIMEOUT_MINUTES ??= '120'
  if (hasSlow || values.all) process.env.CHECK_ALL = '1'
  // This overwrites an inherited value, so that a release never draws new seeds.
  process.env.CHECK_NIGHTLY = values.nightly ? '1' : ''
  lockVersions()
  const plan = Object.entries(table).map(([list, some]) => [list, chosen(some)])
  await schedule(Object.fromEntries(plan), (name, niceness) => runner.run(name, niceness))
  summarize(runner.results)
  process.exitCode = runner.results.some(({ failed }) => failed > 0) ? 1 : 0
}
