// The main benchmark: hearsay with a key beside Redis, NATS and bare TLS sockets.
//   npm run bench -- throughput
//   npm run bench -- throughput --turns 10 --row 4
import { cpuOf } from './support/child.mjs'
import { installPeers } from './support/peers.mjs'
import { Report, ratio, readFlags, whole } from './support/report.mjs'
import { compare, mean } from './support/turns.ts'
import { type Contender, startContenders } from './throughput/contenders.ts'
import { loads } from './throughput/loads.ts'

/** Microseconds for each call. */
type Result = Record<'timeUs' | 'cpuUs', number>

const TITLE = 'Throughput with a key, one publisher and three subscribers'
const RIVALS = ['Redis', 'Redis with TLS', 'NATS', 'bare TLS'] as const
const flags = readFlags(TITLE, {
  trials: [10, 'turns that choose the fastest mode of the Redis client'],
  warmup: [30, 'further turns before the measured ones'],
  turns: [24, 'measured turns of each contender'],
  row: [0, 'only this row of the table, from 1'],
})
installPeers()
const report = new Report(TITLE, flags, {
  network: 'TCP on 127.0.0.1; Redis and NATS are unencrypted except in the columns that say TLS',
  figures: `each is the mean of ${flags.turns} turns, after ${flags.trials + flags.warmup} turns to warm up`,
})
const contenders = await startContenders(['hearsay', ...RIVALS, 'Redis again'])
const timeOf = (results: Result[]): number => mean(results.map(({ timeUs }) => timeUs))
const rates: string[][] = []
const costs: string[][] = []
for (const [row, { id, name }] of loads.entries()) {
  if (flags.row !== 0 && flags.row !== row + 1) continue
  const results = await compare(name, contenders, flags, (each) => measure(each, row), timeOf)
  const series = [...results.values()]
  const [ours, ...theirs] = series.map((each) => 1e6 / timeOf(each))
  const [redis, redisTls, nats] = theirs
  const [again] = theirs.splice(-1)
  const cpu = series.slice(0, -1).map((each) => mean(each.map(({ cpuUs }) => cpuUs)).toFixed(1))
  rates.push([name, whole(ours), ...theirs.map((each) => ratio(ours / each)), ratio(again / redis)])
  costs.push([name, ...cpu])
  report.keep(id, { ours, redis, redisTls, nats })
}
const times = RIVALS.map((name) => `hearsay ÷ ${name}`)
report.table(['Workload', 'hearsay, calls per second', ...times, 'Second Redis ÷ Redis'], rates)
report.table(['Workload (total CPU time per call, µs)', 'hearsay', ...RIVALS], costs)
report.finish()
process.exit()

/** From the first call until the last subscriber has the last message. */
async function measure({ processes, server }: Contender, row: number): Promise<Result> {
  const { calls, topics } = loads[row]
  const [first, ...others] = processes
  const cpu = async (): Promise<number> => (await cpuOf(processes)) + (server?.cpu() ?? 0)
  const received = topics === 0 ? [] : others.map((each) => each.call('receive', { calls }))
  const before = await cpu()
  const startedAt = performance.now()
  await Promise.all([first.call('send', { row }), ...received])
  const timeUs = (1_000 * (performance.now() - startedAt)) / calls
  return { timeUs, cpuUs: (1e6 * ((await cpu()) - before)) / calls }
}
