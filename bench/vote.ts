// What a claim and a lock cost on the peers, by the number of acceptors.
//   npm run bench -- vote
//   npm run bench -- vote --processes 9 --library OTHER_CHECKOUT/packages/toolkit/dist
import { join } from 'node:path'
import { withCleanup } from '../test/support/cleanup.ts'
import { type Child, cpuOf, nowMs, startChild } from './support/child.mjs'
import { median, progress, Report, readFlags, whole } from './support/report.mjs'
import type { Join, Load } from './vote/voter.ts'

interface Candidate extends Omit<Join, 'host' | 'seed'> {
  readonly name: string
}

const TITLE = 'Claims and locks by the number of acceptors'
const flags = readFlags(TITLE, {
  processes: [30, 'processes in the cluster'],
  calls: [3_000, 'claims or locks in one measurement'],
  turns: [3, 'measurements of each kind, after one that warms up'],
})
const report = new Report(TITLE, flags, {
  processes: `${flags.processes}, each at an address of its own, with a key, by TCP`,
  load: 'every process makes one call after another, each with a new key or a lock of its own',
  figures: `medians of ${flags.turns} runs. The CPU time is that of all processes together`,
})
const library = join(import.meta.dirname, '../packages/toolkit/dist')
const half = Math.ceil(flags.processes / 2)
const candidates: Candidate[] = [
  { name: '`minimum: 1`', library, minimum: 1 },
  { name: 'Default', library },
]
if (half > 5)
  candidates.push({
    name: `\`minimum: ${half}\`, ${2 * half - 1} acceptors`,
    library,
    minimum: half,
  })
if (flags.library !== undefined)
  candidates.push({ name: 'The other build', library: flags.library })

async function start({ name, ...options }: Candidate): Promise<Child[]> {
  const children: Child[] = []
  let seed: string | undefined
  while (children.length < flags.processes) {
    progress(`${name}: starting process ${children.length + 1}`)
    const child = await startChild(new URL('vote/voter.ts', import.meta.url), [])
    const host = `127.0.0.${children.push(child)}`
    const address = await child.call<string>('join', { ...options, host, seed })
    seed ??= address
  }
  await Promise.all(children.map((each) => each.call('ready', { members: flags.processes })))
  return children
}

/** Returns the calls per second, and the CPU time of each in microseconds. */
async function measure(children: Child[], kind: Load['kind']): Promise<number[]> {
  const count = Math.ceil(flags.calls / children.length)
  const calls = count * children.length
  const [cpuAtStart, startedAt] = [await cpuOf(children), nowMs()]
  await Promise.all(children.map((each) => each.call('load', { kind, count })))
  const rate = (1_000 * calls) / (nowMs() - startedAt)
  return [rate, (1e6 * ((await cpuOf(children)) - cpuAtStart)) / calls]
}

const rows = candidates.map(({ name }) => [name])
await withCleanup(async () => {
  const clusters: Child[][] = []
  for (const candidate of candidates) clusters.push(await start(candidate))
  for (const kind of ['claim', 'lock'] as const) {
    const results = clusters.map((): number[][] => [])
    // The clusters take turns, so that a change in the machine's speed affects all of them.
    for (let turn = 0; turn <= flags.turns; turn++) {
      progress(`${kind}s, turn ${turn} of ${flags.turns}`)
      for (const [at, children] of clusters.entries()) {
        const result = await measure(children, kind)
        if (turn > 0) results[at].push(result)
      }
    }
    for (const [at, row] of rows.entries())
      row.push(...[0, 1].map((figure) => whole(median(results[at].map((each) => each[figure])))))
  }
})
report.plainTable(
  ['Options', 'Claims per second', 'CPU per claim, µs', 'Locks per second', 'CPU per lock, µs'],
  rows,
)
report.finish()
