// Every benchmark, one after the other; figures go to .cache/bench.
//   npm run bench
//   npm run bench -- ping memory                only these
//   npm run bench -- cluster --rest 600         only this, with flags of its own
//   npm run bench -- --publish                  those of the toolkit, and then updates the manual
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))
const results = `${root}.cache/bench`
const loader = new URL('../scripts/typescript.mjs', import.meta.url).href
const all = [
  'throughput',
  'per-request',
  'regions',
  'growth',
  'calls',
  'locks',
  'objects',
  'overview',
  'fan-out',
  'large-value',
  'socket.io',
  'run-once',
  'start',
  'codec',
  'ping',
  'push-pull',
  'memory',
  'cluster',
  'kv-load',
  'kv-crash',
  'simulator',
]
/** Those whose tables in the manual are written by `--publish`. */
const published = ['throughput', 'per-request', 'regions', 'locks', 'objects', 'growth']
const isPublishing = process.argv.includes('--publish')
const given = process.argv.slice(2).filter((each) => each !== '--publish')
const firstFlag = given.findIndex((each) => each.startsWith('-'))
const wanted = firstFlag < 0 ? given : given.slice(0, firstFlag)
const forwarded = firstFlag < 0 ? [] : given.slice(firstFlag)
const unknown = wanted.filter((name) => !all.includes(name))
if (unknown.length > 0) {
  console.error(`There is no benchmark ${unknown.join(', ')}; there are ${all.join(', ')}.`)
  process.exit(2)
}

mkdirSync(results, { recursive: true })
const failed = (wanted.length > 0 ? wanted : isPublishing ? published : all).filter((name) => {
  console.log(`\n${'='.repeat(100)}\n`)
  const flags = ['--json', `${results}/${name}.json`, ...forwarded]
  const path = `${root}bench/${name}`
  // Figures of an earlier run must not pass for those of one that fails.
  rmSync(`${results}/${name}.json`, { force: true })
  const program = existsSync(`${path}.ts`) ? ['--import', loader, `${path}.ts`] : [`${path}.mjs`]
  const { status } = spawnSync(process.execPath, [...program, ...flags], {
    stdio: 'inherit',
  })
  return status !== 0
})
if (isPublishing) {
  const program = ['--import', loader, `${root}bench/publish.ts`]
  if (spawnSync(process.execPath, program, { stdio: 'inherit' }).status !== 0)
    failed.push('publish')
}
if (failed.length > 0) {
  console.error(`Failed: ${failed.join(', ')}`)
  process.exit(1)
}
