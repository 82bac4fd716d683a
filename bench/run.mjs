// Every benchmark, one after the other; figures go to .cache/bench.
//   npm run bench
//   npm run bench -- ping memory                only these
//   npm run bench -- cluster --rest 600         only this, with flags of its own
//   npm run bench -- --publish                  those with figures in the manual, which it updates
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'

const root = join(import.meta.dirname, '..')
const results = join(root, '.cache/bench')
const loader = new URL('../scripts/typescript.mjs', import.meta.url).href
/** Those whose tables in the manual are written by `--publish`. */
const published = [
  'throughput',
  'per-request',
  'calls',
  'footprint',
  'locks',
  'regions',
  'objects',
  'overview',
  'growth',
  'crash',
  'watches',
  'news',
  'burst',
  'wan',
  'cluster',
  'push-pull',
  'memory',
  'ping',
  'agent-costs',
  'store',
  'store-runs',
  'store-conditional',
  'store-backup',
  'kv-apply',
  'store-pauses',
  'old-snapshot',
]
const all = [...published, 'kv-crash']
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
if (isPublishing && wanted.some((name) => !published.includes(name))) {
  console.error(`Only these benchmarks are published: ${published.join(', ')}.`)
  process.exit(2)
}
if (isPublishing && forwarded.some((flag) => /^--(row|help)/.test(flag))) {
  console.error('--publish needs whole tables, so it does not go with --row or --help.')
  process.exit(2)
}

const succeeds = (...given) => spawnSync(process.execPath, given, { stdio: 'inherit' }).status === 0
mkdirSync(results, { recursive: true })
const failed = (wanted.length > 0 ? wanted : isPublishing ? published : all).filter((name) => {
  console.log(`\n${'='.repeat(100)}\n`)
  const flags = ['--json', `${results}/${name}.json`, ...forwarded]
  const path = join(root, 'bench', name)
  // Figures of an earlier run must not pass for those of one that fails.
  rmSync(`${results}/${name}.json`, { force: true })
  const program = existsSync(`${path}.ts`) ? ['--import', loader, `${path}.ts`] : [`${path}.mjs`]
  const startedAt = performance.now()
  if (!succeeds(...program, ...flags)) return true
  console.log(`${name} took ${Math.round((performance.now() - startedAt) / 1_000)} s.`)
  // At once, so that a later benchmark that fails or is interrupted takes nothing with it.
  return isPublishing && !succeeds('--import', loader, join(root, 'bench/publish.ts'), name)
})
if (failed.length > 0) {
  console.error(`Failed: ${failed.join(', ')}`)
  process.exit(1)
}
