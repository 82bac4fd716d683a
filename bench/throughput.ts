// The main benchmark: hearsay with a key beside Redis, NATS and bare TLS sockets.
//   npm run bench -- throughput
//   npm run bench -- throughput --turns 1 --row 4
import { type Child, cpuOf, startChild } from './support/child.mjs'
import { installPeers, type Server, startNats, startRedis } from './support/peers.mjs'
import { median, Report, ratio, readFlags, whole } from './support/report.mjs'
import { loads } from './throughput/loads.ts'

interface Contender {
  readonly name: string
  readonly server: Server | undefined
  readonly processes: Child[]
}

interface Result {
  readonly perSecond: number
  readonly cpuUs: number
}

/** The compiler is still at work in the second turn. */
const WARM_UP_TURNS = 2
const TITLE = 'Throughput with a key, one publisher and three subscribers'
const flags = readFlags(TITLE, {
  turns: [5, 'measured turns, after two to warm up'],
  row: [0, 'only this row of the table, from 1'],
})
const contenders: Contender[] = []
installPeers()
const report = new Report(TITLE, flags, {
  network: 'TCP on 127.0.0.1; Redis and NATS are unencrypted unless it says TLS',
  figures: `medians of ${flags.turns} turns, after ${WARM_UP_TURNS} to warm up`,
})
try {
  await start('hearsay', ['hearsay'])
  for (const mode of ['plain', 'pipelined']) {
    await start('Redis', ['redis', mode], await startRedis())
    await start('Redis with TLS', ['redis', mode, 'tls'], await startRedis(true))
  }
  await start('NATS', ['nats'], await startNats())
  await start('bare TLS', ['floor'])
  const names = [...new Set(contenders.map(({ name }) => name))]
  const rates: string[][] = []
  const costs: string[][] = []
  for (const [row, { name }] of loads.entries()) {
    if (flags.row !== 0 && flags.row !== row + 1) continue
    const results = await compare(row)
    const [ours, ...theirs] = results.map(({ perSecond }) => perSecond)
    rates.push([name, whole(ours), ...theirs.map((each) => ratio(ours / each))])
    costs.push([name, ...results.map(({ cpuUs }) => cpuUs.toFixed(1))])
  }
  report.table(
    ['Workload', 'hearsay, per second', ...names.slice(1).map((name) => `Times ${name}`)],
    rates,
  )
  report.table(['CPU of all processes, µs for each call', ...names], costs)
  report.finish()
} finally {
  await Promise.all(contenders.flatMap(({ processes }) => processes.map((each) => each.end())))
  for (const { server } of contenders) server?.stop()
}

async function start(name: string, driver: string[], server?: Server): Promise<void> {
  const program = new URL('./throughput/process.ts', import.meta.url)
  const processes: Child[] = []
  contenders.push({ name, server, processes })
  for (let index = 0; index < 4; index++) {
    const port = server?.port ?? Number(processes.at(0)?.about ?? 0)
    processes.push(await startChild(program, [`${port}`, ...driver], { NODE_ENV: 'production' }))
    if (index > 0) await processes[index].call('subscribe', { isAnswering: index === 1 })
  }
}

/** The contenders take turns, so that noise hits all alike. Returns the best result of each name. */
async function compare(row: number): Promise<Result[]> {
  const series = contenders.map((): Result[] => [])
  for (let turn = 0; turn < WARM_UP_TURNS + flags.turns; turn++) {
    for (const [index, each] of contenders.entries()) series[index].push(await measure(each, row))
  }
  const best = new Map<string, Result>()
  for (const [index, { name }] of contenders.entries()) {
    const turns = series[index].slice(WARM_UP_TURNS)
    const perSecond = median(turns.map((each) => each.perSecond))
    const cpuUs = median(turns.map((each) => each.cpuUs))
    if (perSecond > (best.get(name)?.perSecond ?? 0)) best.set(name, { perSecond, cpuUs })
  }
  return [...best.values()]
}

/** From the first call until the last subscriber has the last message. */
async function measure({ processes, server }: Contender, row: number): Promise<Result> {
  const { calls, topics } = loads[row]
  const [first, ...others] = processes
  const cpu = async (): Promise<number> => (await cpuOf(processes)) + (server?.cpu() ?? 0)
  const received = topics === 0 ? [] : others.map((each) => each.call('receive', { calls }))
  const before = await cpu()
  const startedAt = performance.now()
  await Promise.all([first.call('send', { row }), ...received])
  const perSecond = (1_000 * calls) / (performance.now() - startedAt)
  return { perSecond, cpuUs: (1e6 * ((await cpu()) - before)) / calls }
}
