// What the toolkit costs a program before it does anything: importing it, and joining alone.
//   node bench/start.mjs
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { median, Report, readFlags } from './support/report.mjs'

const flags = readFlags('What a program waits for at its start', {
  turns: [15, 'processes of each kind'],
})
const clock = (work) => `
  const { performance } = await import('node:perf_hooks')
  const [at, cpu] = [performance.now(), process.cpuUsage()]
  ${work}
  const { user, system } = process.cpuUsage(cpu)
  const ms = performance.now() - at
  console.log(JSON.stringify({ ms, cpuMs: (user + system) / 1000, bytes: process.memoryUsage.rss() }))
  process.exit()`
const join = (thread) => `const { joinCluster } = await import('hearsay')
  await joinCluster({ app: 'bench', join: [], logger: false, thread: ${thread} })`
const cases = {
  "import 'hearsay'": "await import('hearsay')",
  'and join alone, with `thread: false`': join(false),
  'and join alone': join(true),
  "import 'node:http', to compare": "await import('node:http')",
}

const report = new Report('What a program waits for at its start', flags, {
  figures: `medians of ${flags.turns} processes each, in turn`,
})
const cwd = fileURLToPath(new URL('../packages/toolkit', import.meta.url))
const results = new Map(Object.keys(cases).map((name) => [name, []]))
for (let turn = 0; turn < flags.turns; turn++) {
  for (const [name, work] of Object.entries(cases)) {
    const program = ['--input-type=module', '--eval', clock(work)]
    results.get(name).push(JSON.parse(execFileSync(process.execPath, program, { cwd })))
  }
}
const rows = [...results].map(([name, all]) => {
  const figures = {
    ms: median(all.map(({ ms }) => ms)),
    cpuMs: median(all.map(({ cpuMs }) => cpuMs)),
    megabytes: median(all.map(({ bytes }) => bytes)) / 1_000_000,
  }
  report.keep(name, figures)
  return [
    name,
    `${figures.ms.toFixed(1)} ms`,
    `${figures.cpuMs.toFixed(1)} ms`,
    `${figures.megabytes.toFixed(0)} MB`,
  ]
})
report.table(['', 'takes', 'CPU', 'resident'], rows)
report.finish()
