// Locks on the default file and on each database beside redis-semaphore: a busy one, and a free one.
//   npm run bench -- locks
//   npm run bench -- locks --work 1 --turns 10
import { LocalPostgres } from '../scripts/testing/local-postgres.ts'
import { LocalMongodb } from '../test/guarantees/coordinators/local-mongodb.ts'
import { LocalMysql } from '../test/guarantees/coordinators/local-mysql.ts'
import { defer, withCleanup } from '../test/support/cleanup.ts'
import type { Round, Turns } from './locks/contender.ts'
import { type Child, startChild } from './support/child.mjs'
import { installPeers, startRedis } from './support/peers.mjs'
import { progress, Report, ratio, readFlags, whole } from './support/report.mjs'
import { inTurns, mean } from './support/turns.ts'

interface Candidate {
  readonly name: string
  readonly children: readonly Child[]
  readonly retryMs?: number
}

type Figures = Record<'perSecond' | 'longestWaitMs', number>
type Row = Figures & Pick<Candidate, 'name'>

const TITLE = 'Locks'
/** The default of redis-semaphore is 10. */
const RETRIES_MS = [10, 1]
const BUSY_MS = 1_500
const FREE_MS = 400
const flags = readFlags(TITLE, {
  processes: [8, 'processes that want the same lock'],
  work: [5, 'milliseconds of work under the busy lock'],
  warmup: [5, 'seconds that each candidate runs without work before it is measured'],
  turns: [5, 'measurements of each candidate'],
})
const program = new URL('locks/contender.ts', import.meta.url)
const busy: Row[] = []
const free: Row[] = []

async function start(name: string, kind: string, port?: number, env = {}): Promise<Candidate> {
  progress(`starting ${name}`)
  const first = await startChild(program, [kind, String(port ?? 0)], env)
  const children = [first]
  while (children.length < flags.processes) {
    children.push(await startChild(program, [kind, String(port ?? first.about)], env))
  }
  return { name, children }
}

async function measure({ children, retryMs }: Candidate, round: Round): Promise<Figures> {
  const contend = (child: Child): Promise<Turns> => child.call('contend', { ...round, retryMs })
  const all = await Promise.all(children.map(contend))
  return {
    perSecond: (1_000 * all.reduce((sum, { count }) => sum + count, 0)) / round.forMs,
    longestWaitMs: Math.max(...all.map((each) => each.longestWaitMs)),
  }
}

async function compare(step: string, candidates: Candidate[], round: Round): Promise<Row[]> {
  const warmUp = { forMs: 1_000 * flags.warmup, workMs: 0 }
  await inTurns(`${step}, warming up`, candidates, 1, (each) => measure(each, warmUp))
  const series = await inTurns(step, candidates, flags.turns, (each) => measure(each, round))
  return series.map((turns, index) => ({
    name: candidates[index].name,
    perSecond: mean(turns.map((each) => each.perSecond)),
    longestWaitMs: Math.max(...turns.map((each) => each.longestWaitMs)),
  }))
}

async function compareBoth(candidates: Candidate[], onlyFree: Candidate[] = []): Promise<void> {
  const [{ name }] = candidates
  const alone = [...candidates, ...onlyFree].map((each) => {
    return { ...each, children: each.children.slice(-1) }
  })
  busy.push(...(await compare(`${name}, busy`, candidates, { forMs: BUSY_MS, workMs: flags.work })))
  free.push(...(await compare(`${name}, free`, alone, { forMs: FREE_MS, workMs: 0 })))
}

async function onDatabase(engine: string, url: string, onlyFree?: Candidate[]): Promise<void> {
  const env = { HEARSAY_COORDINATOR: url }
  await compareBoth([await start(`hearsay on ${engine}`, 'hearsay', undefined, env)], onlyFree)
}

installPeers()
const report = new Report(TITLE, flags, {
  'busy lock': `${flags.processes} processes compete for the lock. Each holds it for ${flags.work} ms, releases it, and asks for it again at once`,
  'free lock': 'one process, the last to have joined, takes and releases the lock in a loop',
  figures: `means of ${flags.turns} runs. A run lasts ${BUSY_MS / 1_000} s for the busy lock and ${FREE_MS / 1_000} s for the free one. The longest wait is the maximum over all runs`,
  setup:
    'hearsay uses encrypted TCP. Redis uses no TLS and writes nothing to disk. The other databases sync their writes to disk (fsync). MySQL has its binary log turned on, and MongoDB runs as a replica set with one server',
})
// One database at a time, because the idle processes of all of them would keep a core busy.
await withCleanup(async () => {
  const server = await startRedis()
  defer(() => server.stop())
  const { name, children } = await start('redis-semaphore', 'redis', server.port)
  const polling = RETRIES_MS.map((retryMs) => {
    return { name: `${name}, polling every ${retryMs} ms`, children, retryMs }
  })
  await compareBoth([await start('hearsay on one host', 'hearsay'), ...polling])
})
const [, ...onRedis] = busy
await withCleanup(async () => {
  const postgres = await LocalPostgres.create()
  defer(() => postgres.remove())
  const children = [await startChild(program, ['sql', postgres.url])]
  await onDatabase('PostgreSQL', postgres.url, [{ name: 'Bare SQL on PostgreSQL', children }])
})
const onPostgres = busy[busy.length - 1]
for (const flavour of ['MySQL', 'MariaDB'] as const) {
  await withCleanup(async () => onDatabase(flavour, (await LocalMysql.create(flavour)).url))
}
await withCleanup(async () => onDatabase('MongoDB', (await LocalMongodb.create(1)).url))

const most = Math.max(...onRedis.map((each) => each.perSecond))
report.keep('coordinator', { ours: onPostgres.perSecond, redis: most })
report.table(
  ['A busy lock', 'Turns per second', 'Turns ÷ best Redis row', 'Longest wait, ms'],
  busy.map(({ name, perSecond, longestWaitMs }) => {
    return [name, whole(perSecond), ratio(perSecond / most), whole(longestWaitMs)]
  }),
)
report.table(
  ['A free lock', 'Time to take and release it, ms'],
  free.map(({ name, perSecond }) => [name, (1_000 / perSecond).toFixed(2)]),
)
report.finish()
