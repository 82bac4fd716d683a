// Holds the built library against the real memberlist, Serf and Alertmanager: `npm run interop`.
//
//   node interop/run.mjs [--allow-missing] [name …]
//
// Names are those of files in suite/, as in `node interop/run.mjs join crash`. With --allow-missing,
// a machine without Go is told what it misses and not failed; else it is an error.
import { execFile, spawn } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { parseArgs, promisify } from 'node:util'
import { install } from '../scripts/debian.mjs'
import { build, prepare } from './build.mjs'
import { RELEASES } from './releases.mjs'

const here = fileURLToPath(new URL('.', import.meta.url))
const suite = join(here, 'suite')

/** Tests mostly wait, but those of other files must not starve a probe. */
const FILES_AT_A_TIME = 2

/** These keep a processor busy, so they do not run beside tests that time probes. */
const isHeavy = (file) => /^(alertmanager|consul|dskit|serf-layer|tls)\./.test(basename(file))

export const interopNames = readdirSync(suite)
  .filter((file) => file.endsWith('.test.mjs'))
  .map((file) => basename(file, '.test.mjs'))

if (process.argv[1] === fileURLToPath(import.meta.url)) process.exitCode = await main()

async function main() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { 'allow-missing': { type: 'boolean', default: false } },
  })
  const lacking = await whatIsMissing()
  if (lacking !== undefined) {
    console.error(lacking)
    return values['allow-missing'] ? 0 : 1
  }
  const names = positionals.length === 0 ? interopNames : interopNames.filter(isIn(positionals))
  if (names.length === 0) {
    console.error(`No file of interop/suite is named ${positionals.join(' or ')}.`)
    return 1
  }
  const { passed, failed } = await runInterop(names)
  console.log(`${passed} passed, ${failed} failed`)
  return failed === 0 && passed > 0 ? 0 : 1
}

/** Runs the files with these names, and counts their tests. */
export async function runInterop(names) {
  const lacking = await whatIsMissing()
  if (lacking !== undefined) throw new Error(lacking)
  const packages = await install('serf', 'prometheus-alertmanager', 'openssl')
  if (packages !== undefined) console.log(packages)
  await Promise.all(names.map((name) => prepare(name)))
  const files = names.map((name) => join(suite, `${name}.test.mjs`))
  const counted = { passed: 0, failed: 0, skipped: [], failures: [] }
  for (const group of [files.filter(isHeavy), files.filter((file) => !isHeavy(file))]) {
    if (group.length > 0) await runTests(group, counted)
  }
  for (const [title, why] of counted.skipped) console.log(`skipped: ${title}: ${why}`)
  return { ...counted, skipped: counted.skipped.length }
}

/** What the suite cannot do without, with what to do about it. */
async function whatIsMissing() {
  if (!existsSync(join(here, '../packages/memberlist/dist/index.js'))) {
    return 'The library is not built. Run `npm run interop`, or `npm run build` before this.'
  }
  try {
    await promisify(execFile)('go', ['version'])
  } catch {
    return 'Go is not installed, and the interop tests need it (1.26 or newer): https://go.dev/dl'
  }
  try {
    for (const release of RELEASES) await build('peer', release)
    return undefined
  } catch (error) {
    return `The Go peers cannot be built: ${error.stderr || error.message}`
  }
}

function isIn(words) {
  return (name) => words.includes(name) || words.includes(`${name}.test.mjs`)
}

/**
 * Node's own runner, whose protocol (TAP) is read for the numbers; a file that breaks before or
 * beside its tests counts as one that failed.
 */
async function runTests(files, counted) {
  const options = [`--test-concurrency=${FILES_AT_A_TIME}`, '--test-reporter=tap']
  const child = spawn(process.execPath, ['--test', ...options, ...files], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const ended = new Promise((resolve) => child.on('close', resolve))
  let isFailure = false
  for await (const line of createInterface({ input: child.stdout })) {
    const result = /^(not )?ok \d+ - (.*?)(?: # SKIP ?(.*))?$/.exec(line)
    if (result === null) {
      if (isFailure) console.log(line)
      continue
    }
    const [, not, title, why] = result
    isFailure = not !== undefined
    if (why !== undefined) counted.skipped.push([title, why])
    else if (isFailure) counted.failed++
    else counted.passed++
    if (isFailure) counted.failures.push(title)
    console.log(
      why === undefined ? `${isFailure ? 'FAILED' : 'passed'}  ${title}` : `skipped ${title}`,
    )
  }
  const code = await ended
  if (code !== 0 && counted.failed === 0) counted.failed++
}
