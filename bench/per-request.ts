// One call for each HTTP request, as servers make them: hearsay with a key beside Redis.
//   npm run bench -- per-request
//   npm run bench -- per-request --row 2 --turns 20
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { type About, type Call, calls, REPLICAS } from './per-request/calls.ts'
import { type Child, cpuOf, startChild } from './support/child.mjs'
import { installPeers, type Server, startRedis } from './support/peers.mjs'
import { REDIS_MODES } from './support/redis-modes.ts'
import { progress, Report, ratio, readFlags, whole } from './support/report.mjs'
import { newTemporaryFolder } from './support/temporary-folder.ts'
import { compare, mean } from './support/turns.ts'

interface Contender {
  readonly name: string
  readonly server: Server | undefined
  readonly replicas: Child[]
  readonly clients: Socket[]
  published: number
}

const TITLE = 'One call for each HTTP request'
const flags = readFlags(TITLE, {
  clients: [48, 'connections, each with one request at a time'],
  requests: [1_500, 'requests in one turn'],
  trials: [16, 'turns that choose the fastest mode of the Redis client'],
  warmup: [84, 'further turns before the measured ones'],
  turns: [40, 'measured turns of each contender'],
  row: [0, `only this row of the table (${Object.keys(calls).join(', ')}), from 1`],
})
const contenders: Contender[] = []
let serial = 0
installPeers()
const report = new Report(TITLE, flags, {
  setup: `the web server has ${REPLICAS} replicas, which get requests from ${flags.clients} HTTP clients. hearsay encrypts its traffic, and Redis does not`,
  figures: `each is the mean of ${flags.turns} turns of ${whole(flags.requests)} requests, after ${flags.trials + flags.warmup} turns to warm up`,
})
try {
  await start('hearsay', 'hearsay')
  for (const name of ['Redis', 'Redis again']) {
    for (const mode of REDIS_MODES) await start(name, mode, await startRedis())
  }
  const rows: string[][] = []
  for (const [row, [call, name]] of Object.entries(calls).entries()) {
    if (flags.row !== 0 && flags.row !== row + 1) continue
    const turn = (each: Contender): Promise<number> => measure(each, call as Call)
    const results = await compare(name, contenders, flags, turn, mean)
    const [ours, redis, again] = [...results.values()].map(mean)
    report.keep(call, { ours: 1e6 / ours, redis: 1e6 / redis })
    rows.push([name, ours.toFixed(1), redis.toFixed(1), ratio(redis / ours), ratio(redis / again)])
  }
  report.table(
    [
      'Call in each HTTP request',
      'hearsay, µs of CPU',
      'Redis, µs of CPU',
      'Redis ÷ hearsay',
      'Redis ÷ second Redis',
    ],
    rows,
  )
  report.finish()
} finally {
  for (const { clients } of contenders) for (const socket of clients) socket.destroy()
  await Promise.all(contenders.flatMap(({ replicas }) => replicas.map((each) => each.end())))
  for (const { server } of contenders) server?.stop()
}

async function start(name: string, kind: string, server?: Server): Promise<void> {
  progress(`starting ${name}`)
  const program = new URL('./per-request/replica.ts', import.meta.url)
  const contender: Contender = { name, server, replicas: [], clients: [], published: 0 }
  const { replicas, clients } = contender
  const about = (index: number): About => replicas[index].about as About
  contenders.push(contender)
  const env = { NODE_ENV: 'production', ...newTemporaryFolder() }
  while (replicas.length < REPLICAS) {
    const port = server?.port ?? (replicas.length === 0 ? 0 : about(0).gossipPort)
    replicas.push(await startChild(program, [kind, `${port}`], env))
  }
  await Promise.all(replicas.map((each) => each.call('ready')))
  while (clients.length < flags.clients) {
    const port = about(clients.length % REPLICAS).httpPort
    clients.push(connect({ host: '127.0.0.1', port, noDelay: true }))
  }
}

/** Returns the CPU time of the replicas and of Redis, in microseconds for each request. */
async function measure(contender: Contender, call: Call): Promise<number> {
  const { server, replicas, clients } = contender
  const { requests } = flags
  const cpu = async (): Promise<number> => (await cpuOf(replicas)) + (server?.cpu() ?? 0)
  const before = await cpu()
  const end = serial + requests
  const run = async (socket: Socket): Promise<void> => {
    while (serial < end) {
      socket.write(`GET /${call}/${serial++} HTTP/1.1\r\nHost: bench\r\n\r\n`)
      for (let text = ''; !text.endsWith('\r\n\r\nok');) text += String(await once(socket, 'data'))
    }
  }
  await Promise.all(clients.map(run))
  if (call === 'publish') contender.published += requests
  await Promise.all(replicas.map((each) => each.call('received', { count: contender.published })))
  return (1e6 * ((await cpu()) - before)) / requests
}
