// The key/value store over HTTP, beside the Go example, etcd and a bare handler of node:http.
//   npm run bench -- store
//   npm run bench -- store --turns 3 --keys 1000
import { CONNECTIONS, calls, VALUE } from './store/calls.ts'
import { answersPer, type Load, runTurn, type Turn } from './store/load.ts'
import { startBare, startEtcd, startGoExample, startHearsay } from './store/servers.ts'
import { dataFolder, fill, installWrk } from './store/setup.ts'
import { BURST, shareOfBurst, spreadMs } from './store/spread.ts'
import { median, Report, ratio, readFlags, whole } from './support/report.mjs'
import { inTurns } from './support/turns.ts'

const TITLE = 'The key/value store'
const LONE_TURNS = 3
/** The client that fills the stores sends other headers than wrk, so V8 compiles some code again. */
const REWARM_TURNS = 3
const LONE_WRITES = 50
const flags = readFlags(TITLE, {
  warmup: [30, 'seconds for which each row warms up'],
  turns: [8, 'turns of one second for each row'],
  keys: [5_000, 'keys at first; then ten times as many'],
})

type Measured = (load: Load) => Turn[]

async function measure(
  step: string,
  loads: readonly Load[],
  turns: number,
  { connections = CONNECTIONS, keys = flags.keys } = {},
): Promise<Measured> {
  const series = await inTurns(step, loads, turns, (load) => runTurn(load, connections, keys))
  return (load) => series[loads.indexOf(load)]
}

const perCpu = (turns: readonly Turn[]): number => answersPer('cpuSeconds', turns)
const ms = (value: number): string => (Number.isFinite(value) ? value.toFixed(2) : 'never')
const latency = (turns: readonly Turn[], name: 'medianMs' | 'p99Ms'): string =>
  ms(median(turns.map((turn) => turn[name])))

await installWrk()
const folder = dataFolder()

const report = new Report(TITLE, flags, {
  setup: 'three members of each store on 127.0.0.1, without encryption; one bare process',
  load: `wrk with ${CONNECTIONS} connections to one member, which for etcd is the leader; random keys out of ${whole(flags.keys)}, with values of ${VALUE.length} bytes`,
  rates: `means of ${flags.turns} turns of 1 s, after ${flags.warmup} s to warm up each row; the CPU time is that of all members`,
  latency: `medians over those turns, and over ${LONE_TURNS} turns with one connection`,
  spread: `${LONE_WRITES} writes, one at a time; after each answer, the other members are read until they have the value`,
})

const [memory, disk] = [await startHearsay(), await startHearsay(folder)]
const [go, etcd, bare] = [await startGoExample(), await startEtcd(folder), await startBare()]

const floor = { name: 'A bare `node:http` handler', server: bare, call: calls.get }
const goRead = { name: 'Read, the Go example', server: go, call: calls.get }
const read = { name: 'Read, hearsay by `/get`', server: memory, call: calls.get }
const kvRead = { name: 'Read, hearsay by `/v1/kv`', server: memory, call: calls.kvGet }
const write = { name: 'Write in memory, hearsay', server: memory, call: memory.write }
const etcdWrite = { name: 'Write to two disks, etcd', server: etcd, call: etcd.write }
const diskWrite = { name: 'Write to two disks, hearsay', server: disk, call: disk.write }
const loads: Load[] = [floor, goRead, read, kvRead, write, etcdWrite, diskWrite]

await fill([memory, disk, go, etcd], 0, flags.keys)
await measure('warming up', loads, flags.warmup)
const busy = await measure('rates', loads, flags.turns)
const lone = await measure('one connection', loads, LONE_TURNS, { connections: 1 })
report.plainTable(
  ['Answers', 'Per second', 'Median, ms', '99th percentile, ms', 'Median with one connection, ms'],
  loads.map((load) => [
    load.name,
    whole(answersPer('seconds', busy(load))),
    latency(busy(load), 'medianMs'),
    latency(busy(load), 'p99Ms'),
    latency(lone(load), 'medianMs'),
  ]),
)

// The first Go cluster would need minutes to gossip the keys that it was filled with.
await go.stop()
const stores = [await startGoExample(), memory, etcd, disk]
const spreads = await inTurns('spread', stores, LONE_WRITES, spreadMs)
const shares = await inTurns('a burst', stores, 1, shareOfBurst)
await stores[0].stop()
report.plainTable(
  [
    'Until all members have a write',
    'Median, ms',
    'Slowest, ms',
    `Of ${whole(BURST)} writes in a burst, everywhere 1 s later`,
  ],
  stores.map(({ name }, place) => [
    name,
    ms(median(spreads[place])),
    ms(Math.max(...spreads[place])),
    `${whole(100 * shares[place][0])} %`,
  ]),
)

const keys = 10 * flags.keys
const grown = [floor, read, kvRead, write, diskWrite]
await fill([memory, disk], flags.keys, keys)
await measure('warming up again', grown, REWARM_TURNS, { keys })
const large = await measure(`${whole(keys)} keys`, grown, flags.turns, { keys })
report.plainTable(
  ['CPU for one answer', `Growth from ${whole(flags.keys)} to ${whole(keys)} keys`],
  grown.map((load) => [load.name, ratio(perCpu(busy(load)) / perCpu(large(load)))]),
)

for (const server of [memory, disk, etcd, bare]) await server.stop()
report.finish()
