// Real processes on several hosts, with a key, joined by DNS:
//   npm run hosts -- [--strict] [word ...]
// Each scenario has network namespaces of its own, with no route out. Words choose scenarios by name.
// Scenarios run side by side and get three times their time limits. With --strict they run one by
// one, and get the exact limits.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { build } from 'rolldown'
import { mapBounded } from '../../packages/memberlist/src/transport/resolve.ts'
import { enter, obstacle } from '../chaos/namespaces.mjs'
import { scenarios } from './scenarios.ts'

const SIDE_BY_SIDE = 4
const SLACK = 3
const TIMEOUT_MS = 300_000

const path = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url))
const { values, positionals: words } = parseArgs({
  options: { strict: { type: 'boolean' } },
  allowPositionals: true,
})
const names = Object.keys(scenarios).filter(
  (name) => words.length === 0 || words.some((word) => name.includes(word)),
)
const reason = names.length === 0 ? 'No scenario has such a name.' : await obstacle()
if (reason !== undefined) {
  console.error(reason)
  process.exit(2)
}

// Compiled once, so that the many processes start quickly and use the built package.
const dir = path('../../.cache/hosts')
await build({
  input: [path('play.ts'), path('app.ts')],
  external: ['hearsay'],
  platform: 'node',
  output: { dir },
})

const results = await mapBounded(values.strict ? 1 : SIDE_BY_SIDE, names, play)
const failed = results.filter((hasPassed) => !hasPassed).length
console.log(`${names.length - failed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1

async function play(name: string): Promise<boolean> {
  const startedAt = performance.now()
  const [command, ...flags] = enter
  const program = [process.execPath, `${dir}/play.js`, name, `${values.strict ? 1 : SLACK}`]
  const child = spawn(command, [...flags, ...program], {
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  })
  const [output, errors] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ])
  const hasPassed = child.exitCode === 0
  const seconds = Math.round((performance.now() - startedAt) / 1_000)
  process.stdout.write(`${hasPassed ? 'ok  ' : 'FAIL'} ${name} (${seconds} s)\n${output}${errors}`)
  return hasPassed
}
