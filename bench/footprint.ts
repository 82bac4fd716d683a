// What a replica pays for having hearsay, beside one that has a client of Redis or NATS.
//   npm run bench -- footprint
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { transformSync } from 'rolldown/utils'
import { Process } from '../test/support/process.ts'
import type { Plan, Started } from './footprint/replica.ts'
import { KEY, tcpLinkPort } from './support/keyed-cluster.ts'
import { cpuSeconds, installPeers, startNats, startRedis } from './support/peers.mjs'
import { median, progress, Report, ratio, readFlags } from './support/report.mjs'
import { inTurns } from './support/turns.ts'

type Replica = Started & { readonly process: Process<Started>; readonly pid: number }
type Figures = Record<'residentMiB' | 'ownMiB' | 'cpuMs', number>

const TITLE = 'Footprint of a replica'
const AFTER_JOINING_MS = 300
const flags = readFlags(TITLE, {
  turns: [11, 'new processes of each kind'],
  settle: [18, 'seconds before the idle CPU is measured; V8 shrinks its heap after 8 and 16'],
  idle: [8, 'seconds over which the idle CPU is measured'],
})
const program = join(installPeers(), 'replica.js')
const source = readFileSync(new URL('footprint/replica.ts', import.meta.url), 'utf8')
writeFileSync(program, transformSync('replica.ts', source).code)
const report = new Report(TITLE, flags, {
  setup: 'hearsay with a key and two peers, by TCP; ioredis with two connections; NATS with one',
  figures: `medians of ${flags.turns} new processes of each kind; idle CPU of one, over ${flags.idle} s`,
})
const seed = await start({ kind: 'hearsay', port: 0 })
await start({ kind: 'hearsay', port: seed.port, members: 2 })
const plans: Record<string, Plan> = {
  hearsay: { kind: 'hearsay', port: seed.port, members: 3 },
  ioredis: { kind: 'ioredis', port: (await startRedis()).port },
  'NATS client': { kind: 'nats', port: (await startNats()).port },
  'Node alone': { kind: 'node', port: 0 },
}
const series = await inTurns('starting processes', Object.values(plans), flags.turns, measure)
const row = (figure: keyof Figures, name: string): string[] => {
  const values = series.map((turns) => median(turns.map((each) => each[figure])))
  const [ours, redis, nats] = values
  report.keep(figure, { ours, redis })
  return [name, ...values.map((each) => each.toFixed(1)), ratio(ours / redis), ratio(ours / nats)]
}
const idle = (await measureIdle()).map((each) => each.toFixed(1))
report.table(
  ['Cost', ...Object.keys(plans), 'Times ioredis', 'Times the NATS client'],
  [
    row('residentMiB', 'Resident memory after joining, MiB'),
    row('ownMiB', 'The part that it shares with no other process, MiB'),
    row('cpuMs', 'CPU to start and join, ms'),
    // The clients do next to nothing while idle, so a ratio would mean nothing.
    ['CPU while idle, ms a second', ...idle, '', ''],
  ],
)
report.finish()
process.exit()

async function start(plan: Plan): Promise<Replica> {
  const given = JSON.stringify({ ...plan, linkPort: await tcpLinkPort() })
  const env = { NODE_ENV: 'production', HEARSAY_KEY: KEY }
  const started = new Process<Started>([process.execPath, program, given], { env, ipc: true })
  return { ...(await started.event(() => true)), process: started, pid: Number(started.child.pid) }
}

async function measure(plan: Plan): Promise<Figures> {
  const replica = await start(plan)
  await sleep(AFTER_JOINING_MS)
  const status = readFileSync(`/proc/${replica.pid}/status`, 'utf8')
  const mib = (name: string): number => Number.parseInt(status.split(`${name}:`)[1], 10) / 1_024
  replica.process.child.send('leave')
  await replica.process.ended
  return { residentMiB: mib('VmRSS'), ownMiB: mib('RssAnon'), cpuMs: replica.cpuMs }
}

/** Milliseconds of CPU a second, for each kind. */
async function measureIdle(): Promise<number[]> {
  progress('idling')
  const replicas = await Promise.all(Object.values(plans).map(start))
  await sleep(1_000 * flags.settle)
  const before = replicas.map(({ pid }) => cpuSeconds(pid))
  await sleep(1_000 * flags.idle)
  return replicas.map(({ pid }, index) => (1_000 * (cpuSeconds(pid) - before[index])) / flags.idle)
}
