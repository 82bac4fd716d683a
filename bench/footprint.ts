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
import { memoryMiB } from './support/process-memory.ts'
import { median, progress, Report, ratio, readFlags } from './support/report.mjs'
import { inTurns } from './support/turns.ts'

type Replica = Started & { readonly process: Process<Started>; readonly pid: number }
type Figures = Record<'residentMiB' | 'ownMiB' | 'cpuMs', number>

const TITLE = 'Footprint of a replica'
const AFTER_JOINING_MS = 300
const flags = readFlags(TITLE, {
  turns: [11, 'new processes of each kind'],
  settle: [40, 'seconds before an idle process is measured; V8 takes some 30 to shrink its heap'],
  idle: [8, 'seconds over which the idle CPU is measured'],
})
const program = join(installPeers(), 'replica.js')
const source = readFileSync(new URL('footprint/replica.ts', import.meta.url), 'utf8')
writeFileSync(program, transformSync('replica.ts', source).code)
const report = new Report(TITLE, flags, {
  setup:
    'the hearsay process connects to two other processes over encrypted TCP. ioredis opens two connections to its server, and the NATS client opens one',
  figures: `each of the four programs is started ${flags.turns} times, and the rows about starting and joining show the medians`,
  idling: `each program is started once and left idle for ${flags.settle + flags.idle} s. Its CPU time is measured during the last ${flags.idle} s`,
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
const of = (figure: keyof Figures): number[] =>
  series.map((turns) => median(turns.map((each) => each[figure])))
const idle = await measureIdle()
report.table(
  ['Cost', ...Object.keys(plans), 'hearsay ÷ ioredis', 'hearsay ÷ NATS client'],
  [
    row('memory', 'Resident memory after joining, MiB', of('residentMiB')),
    row('own', 'Of that, memory not shared with other processes, MiB', of('ownMiB')),
    row('settled', 'Resident memory after idling, MiB', idle.residentMiB),
    row('start', 'CPU to start and join, ms', of('cpuMs')),
    // The clients do next to nothing while idle, so a ratio would mean nothing.
    ['CPU while idle, ms a second', ...idle.cpuMs.map((each) => each.toFixed(1)), '', ''],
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

function row(id: string, name: string, values: number[]): string[] {
  const [ours, redis, nats] = values
  report.keep(id, { ours, redis })
  return [name, ...values.map((each) => each.toFixed(1)), ratio(ours / redis), ratio(ours / nats)]
}

async function measure(plan: Plan): Promise<Figures> {
  const replica = await start(plan)
  await sleep(AFTER_JOINING_MS)
  const [residentMiB, ownMiB] = [memoryMiB(replica, 'VmRSS'), memoryMiB(replica, 'RssAnon')]
  replica.process.child.send('leave')
  await replica.process.ended
  return { residentMiB, ownMiB, cpuMs: replica.cpuMs }
}

/** Returns each kind's CPU in a second, and its memory at the end. */
async function measureIdle(): Promise<Record<'cpuMs' | 'residentMiB', number[]>> {
  progress('idling')
  const replicas = await Promise.all(Object.values(plans).map(start))
  await sleep(1_000 * flags.settle)
  const before = replicas.map(({ pid }) => cpuSeconds(pid))
  await sleep(1_000 * flags.idle)
  return {
    cpuMs: replicas.map(
      ({ pid }, index) => (1_000 * (cpuSeconds(pid) - before[index])) / flags.idle,
    ),
    residentMiB: replicas.map((each) => memoryMiB(each, 'VmRSS')),
  }
}
