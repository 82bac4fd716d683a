// Conditional writes on three disks beside etcd's transactions, with separate keys and one busy key.
//   npm run bench -- store-conditional
import { setTimeout as sleep } from 'node:timers/promises'
import { CONNECTIONS, keyOf } from './store/calls.ts'
import { type Counter, etcdCounter, hearsayCounter } from './store/counters.ts'
import { type Server, startEtcd, startHearsay } from './store/servers.ts'
import { dataFolder } from './store/setup.ts'
import { cpuSeconds } from './support/peers.mjs'
import { Report, ratio, readFlags, whole } from './support/report.mjs'
import { inTurns } from './support/turns.ts'

const TITLE = 'Conditional writes, per CPU second'
const BUSY_CLIENTS = 6
/** Replication goes on after the last answer, and belongs to the cost. */
const SETTLE_MS = 100
const flags = readFlags(TITLE, {
  warmup: [30, 'seconds for which each row warms up'],
  turns: [10, 'turns of one second for each row'],
})

interface Load {
  readonly name: string
  readonly server: Server
  readonly clients: readonly Counter[]
  /** The successful additions so far. */
  writes: number
}

interface Turn {
  readonly writes: number
  readonly seconds: number
  readonly cpuSeconds: number
}

async function runTurn(load: Load): Promise<Turn> {
  const cpu = (): number => load.server.pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0)
  const [before, startedAt, writesBefore] = [cpu(), performance.now(), load.writes]
  const work = async (client: Counter): Promise<void> => {
    while (performance.now() < startedAt + 1_000) if (await client.add()) load.writes++
  }
  await Promise.all(load.clients.map(work))
  const seconds = (performance.now() - startedAt) / 1_000
  await sleep(SETTLE_MS)
  return { writes: load.writes - writesBefore, seconds, cpuSeconds: cpu() - before }
}

function loadsOf(server: Server & { name: string }, counter: typeof etcdCounter): Load[] {
  const { name, ports } = server
  const separate = Array.from({ length: CONNECTIONS }, (_, at) => counter(ports[0], keyOf('k', at)))
  const busy = Array.from({ length: BUSY_CLIENTS }, (_, at) =>
    counter(ports[at % ports.length], keyOf('b', 0)),
  )
  return [separate, busy].map((clients) => ({ name, server, clients, writes: 0 }))
}

async function checkCount({ name, clients, writes }: Load): Promise<void> {
  let sum = 0
  for (const client of new Map(clients.map((each) => [each.key, each])).values()) {
    sum += await client.read()
  }
  if (sum !== writes) throw new Error(`${name} counts ${sum} of ${writes} additions.`)
}

const report = new Report(TITLE, flags, {
  'separate keys': `${CONNECTIONS} clients at one member, which for etcd is the leader; each adds to its own number, with the version from its last answer`,
  'one key': `${BUSY_CLIENTS} clients, two at each member; after a refusal, a client reads the key and retries. etcd's transaction includes that read`,
  rates: `successful writes, each on two of three disks; means of ${flags.turns} turns of 1 s, after ${flags.warmup} s to warm up each row; the CPU time is that of all members`,
})
const folder = dataFolder()
const [hearsay, etcd] = [await startHearsay(folder), await startEtcd(folder)]
const [separate, busy] = loadsOf(hearsay, hearsayCounter)
const [plain] = loadsOf(hearsay, (port, key) => hearsayCounter(port, `plain-${key}`, false))
const [etcdSeparate, etcdBusy] = loadsOf(etcd, etcdCounter)
const loads = [separate, busy, plain, etcdSeparate, etcdBusy]
const series = await inTurns('adding', loads, flags.warmup + flags.turns, runTurn)
for (const load of loads) await checkCount(load)
await Promise.all([hearsay.stop(), etcd.stop()])

function rateOf(load: Load, unit: 'seconds' | 'cpuSeconds'): number {
  const total = (name: keyof Turn): number =>
    series[loads.indexOf(load)].slice(flags.warmup).reduce((sum, turn) => sum + turn[name], 0)
  return total('writes') / total(unit)
}

const rows = (
  [
    ['Separate keys, per CPU second', separate, etcdSeparate, 'cpuSeconds'],
    ["The same, with hearsay's conditions left out", plain, etcdSeparate, 'cpuSeconds'],
    ['One busy key, per CPU second', busy, etcdBusy, 'cpuSeconds'],
    ['One busy key, per second', busy, etcdBusy, 'seconds'],
  ] as const
).map(([title, own, rival, unit]) => {
  const [ours, theirs] = [rateOf(own, unit), rateOf(rival, unit)]
  return [title, whole(ours), whole(theirs), ratio(ours / theirs)]
})
report.plainTable(['Conditional writes', 'hearsay', 'etcd', 'Ratio'], rows)
report.finish()
