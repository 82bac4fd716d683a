// What a claim and a lock cost on the peers, by the number of acceptors.
//   npm run bench -- vote
//   npm run bench -- vote --processes 9 --library OTHER_CHECKOUT/packages/toolkit/dist
import { fileURLToPath } from 'node:url'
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
const library = fileURLToPath(new URL('../packages/toolkit/dist', import.meta.url))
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

async function measure(children: Child[], kind: Load['kind']): Promise<string[]> {
  const count = Math.ceil(flags.calls / children.length)
  const calls = count * children.length
  const [rates, costs]: number[][] = [[], []]
  for (let turn = 0; turn <= flags.turns; turn++) {
    progress(`${kind}s, turn ${turn} of ${flags.turns}`)
    const [cpuAtStart, startedAt] = [await cpuOf(children), nowMs()]
    await Promise.all(children.map((each) => each.call('load', { kind, count })))
    rates.push((1_000 * calls) / (nowMs() - startedAt))
    costs.push((1e6 * ((await cpuOf(children)) - cpuAtStart)) / calls)
  }
  return [rates, costs].map((series) => whole(median(series.slice(1))))
}

const rows: string[][] = []
for (const candidate of candidates) {
  await withCleanup(async () => {
    const children = await start(candidate)
    const claims = await measure(children, 'claim')
    rows.push([candidate.name, ...claims, ...(await measure(children, 'lock'))])
  })
}
report.plainTable(
  ['Options', 'Claims per second', 'CPU per claim, µs', 'Locks per second', 'CPU per lock, µs'],
  rows,
)
report.finish()
