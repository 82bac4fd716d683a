// Each feature at its usual size and at ten times that: CPU, memory and the longest stall.
//   npm run bench -- growth
//   npm run bench -- growth --row 6      a map of a million keys
//   npm run bench -- growth --largest 300 --deploy 100
import { measureSize } from './growth/cluster-size.ts'
import { features } from './growth/features.ts'
import type { Usage } from './growth/process.ts'
import { startChild } from './support/child.mjs'
import { progress, Report, ratio, readFlags, whole } from './support/report.mjs'
import { newTemporaryFolder } from './support/temporary-folder.ts'

interface Result extends Usage {
  readonly newcomerMs: number
}

const TITLE = 'Each feature at 1x and 10x'
const flags = readFlags(TITLE, {
  row: [0, 'only this row of the first table, from 1'],
  largest: [100, 'the largest cluster of the second table: 10, 30, 100 or 300'],
  deploy: [30, 'the largest cluster that gets a surge deploy'],
})
const report = new Report(TITLE, flags, {
  processes: 'one of two fills the feature, then a third joins and uses it; with a key, by TCP',
  figures:
    'the CPU time is that of all three processes. The peak resident memory and the longest event loop delay are those of the worst process',
  newcomer: 'from the start of its join until it has found or used everything',
  'CPU ratio':
    'the larger run over the smaller, after subtracting the baseline; empty if too close to it',
  'cluster sizes':
    'what all links carry, in virtual time, while a limiter holds 20 keys per process',
})
const base = await measure(0, 1)
const rows = [rowOf('Baseline: start and join', base)]
for (const [row, { name, size }] of features.entries()) {
  if (flags.row !== 0 && flags.row !== row + 1) continue
  progress(name)
  const [small, large] = [await measure(row, size), await measure(row, 10 * size)]
  const isAboveNoise = small.cpuMs > 1.3 * base.cpuMs
  const growth = isAboveNoise ? ratio((large.cpuMs - base.cpuMs) / (small.cpuMs - base.cpuMs)) : ''
  rows.push(
    rowOf(`${whole(size)} ${name}`, small),
    rowOf(`${whole(10 * size)} ${name}`, large, growth),
  )
}
report.table(
  ['Size', 'CPU, ms', 'CPU ratio', 'Memory, MiB', 'Longest stall, ms', 'Newcomer, ms'],
  rows,
)
if (flags.row === 0) await reportSizes()
report.finish()

function rowOf(name: string, result: Result, growth = ''): string[] {
  const { cpuMs, memoryMb, stallMs, newcomerMs } = result
  return [name, whole(cpuMs), growth, whole(memoryMb), whole(stallMs), whole(newcomerMs)]
}

async function reportSizes(): Promise<void> {
  const sizes = [10, 30, 100, 300].filter((size) => size <= flags.largest)
  const columns: Map<string, string>[] = []
  for (const size of sizes) {
    progress(`a cluster of ${size}`)
    columns.push(await measureSize(size, size <= flags.deploy))
  }
  const names = [...(columns[0]?.keys() ?? [])]
  report.table(
    ['Traffic', ...sizes.map((size) => `${size} processes`)],
    names.map((name) => [name, ...columns.map((column) => column.get(name) ?? '')]),
  )
}

async function measure(row: number, size: number): Promise<Result> {
  const program = new URL('./growth/process.ts', import.meta.url)
  const env = { NODE_ENV: 'production', ...newTemporaryFolder() }
  const all = await Promise.all(
    [1, 2, 3].map(() => startChild(program, [`${row}`, `${size}`], env)),
  )
  const [first, second, newcomer] = all
  try {
    const port = await first.call<number>('join', { port: 0 })
    await second.call('join', { port })
    await first.call('fill')
    const joinedAt = performance.now()
    await newcomer.call('join', { port })
    await newcomer.call('check')
    const newcomerMs = performance.now() - joinedAt
    const usages = await Promise.all(all.map((each) => each.call<Usage>('usage')))
    return {
      newcomerMs,
      cpuMs: usages.reduce((sum, { cpuMs }) => sum + cpuMs, 0),
      memoryMb: Math.max(...usages.map(({ memoryMb }) => memoryMb)),
      stallMs: Math.max(...usages.map(({ stallMs }) => stallMs)),
    }
  } finally {
    await Promise.all(all.map((each) => each.end()))
  }
}
