// Locks under contention beside redis-semaphore, and a free lock beside its bare SQL.
//   npm run bench -- locks
import { LocalPostgres } from '../scripts/local-postgres.ts'
import { LocalMongodb } from '../test/coordinators/local-mongodb.ts'
import { LocalMysql } from '../test/coordinators/local-mysql.ts'
import { withCleanup } from '../test/support/cleanup.ts'
import type { Turns } from './locks/contender.ts'
import { type Child, startChild } from './support/child.mjs'
import { installPeers, startRedis } from './support/peers.mjs'
import { median, Report, ratio, readFlags, whole } from './support/report.mjs'

interface Candidate {
  readonly name: string
  readonly children: readonly Child[]
  readonly retryMs?: number
}

type Figures = Record<'turns' | 'handOvers' | 'longestWaitMs', number>

const TITLE = 'Locks'
const flags = readFlags(TITLE, {
  contenders: [8, 'processes that want the same lock'],
  seconds: [2, 'length of one measurement'],
  warmup: [40, 'seconds that each group of processes runs before it is measured'],
  rounds: [5, 'measurements of each candidate, in turn'],
  hold: [0, 'milliseconds of work under a contended lock'],
})
const program = new URL('locks/contender.ts', import.meta.url)

async function startGroup(kind: string, port: number | undefined, env = {}): Promise<Child[]> {
  const first = await startChild(program, [kind, String(port ?? 0)], env)
  const start = (): Promise<Child> => startChild(program, [kind, String(port ?? first.about)], env)
  return [first, ...(await Promise.all(Array.from({ length: flags.contenders - 1 }, start)))]
}

async function measure(
  { children, retryMs }: Candidate,
  holdMs: number,
  seconds: number,
): Promise<Figures> {
  const round = { forMs: seconds * 1_000, holdMs, retryMs }
  const all = await Promise.all(children.map((child) => child.call<Turns>('contend', round)))
  const turns = all
    .flatMap(({ times }, holder) => times.map((at) => ({ at, holder })))
    .sort((one, other) => one.at - other.at)
  const handOvers = turns.slice(1).filter(({ holder }, index) => holder !== turns[index].holder)
  return {
    turns: turns.length / seconds,
    handOvers: handOvers.length / seconds,
    longestWaitMs: Math.max(...all.map((each) => each.longestWaitMs)),
  }
}

/** The medians of each candidate. */
async function compare(candidates: readonly Candidate[], holdMs: number): Promise<Figures[]> {
  const results = candidates.map((): Figures[] => [])
  for (let round = 0; round < flags.rounds; round++) {
    for (const [index, each] of candidates.entries())
      results[index].push(await measure(each, holdMs, flags.seconds))
  }
  return results.map((rounds) => {
    const of = (figure: keyof Figures): number => median(rounds.map((each) => each[figure]))
    return { turns: of('turns'), handOvers: of('handOvers'), longestWaitMs: of('longestWaitMs') }
  })
}

async function main(): Promise<void> {
  installPeers()
  const [redis, postgres] = await Promise.all([startRedis(), LocalPostgres.create()])
  const databases = {
    PostgreSQL: postgres,
    MySQL: await LocalMysql.create('MySQL'),
    MariaDB: await LocalMysql.create('MariaDB'),
    MongoDB: await LocalMongodb.create(1),
  }
  const report = new Report(TITLE, flags, {
    contention: `${flags.contenders} processes, each asks again at once; ${flags.hold} ms of work`,
    'hand-over': 'a turn whose holder is another process than in the turn before',
    figures: `medians of ${flags.rounds} rounds of ${flags.seconds} s, after ${flags.warmup} s to warm up`,
    setup:
      'hearsay by TCP with a key; Redis without TLS or a disk; each database with fsync, MySQL with its binary log, MongoDB as a replica set of one',
  })
  const onDatabases: Candidate[] = []
  for (const [engine, { url }] of Object.entries(databases)) {
    const children = await startGroup('hearsay', undefined, { HEARSAY_COORDINATOR: url })
    onDatabases.push({ name: `hearsay on ${engine}`, children })
  }
  const onRedis = await startGroup('redis', redis.port)
  const onChain = await startGroup('chain', 0)
  const voters = onChain.slice(0, 3).map(({ about }) => about)
  await Promise.all(onChain.map((child) => child.call('meet', { voters })))
  const contended: Candidate[] = [
    { name: 'hearsay on the peers', children: await startGroup('hearsay', undefined) },
    { name: 'the same hops over bare TLS', children: onChain },
    ...onDatabases,
    ...[1, 2, 5, 10].map((retryMs) => {
      return { name: `redis-semaphore, retry ${retryMs} ms`, children: onRedis, retryMs }
    }),
  ]
  const firstRedis = contended.findIndex(({ children }) => children === onRedis)
  // Each process takes only an eighth of the turns, so the compiler needs long.
  for (const each of contended.slice(0, firstRedis + 1))
    await measure(each, flags.hold, flags.warmup)
  const figures = await compare(contended, flags.hold)
  const best = Math.max(...figures.slice(firstRedis).map(({ handOvers }) => handOvers))
  report.table(
    ['contended lock', 'hand-overs/s', 'times the best Redis', 'turns/s', 'longest wait, ms'],
    figures.map(({ handOvers, turns, longestWaitMs }, index) => [
      contended[index].name,
      ...[whole(handOvers), ratio(handOvers / best), whole(turns), whole(longestWaitMs)],
    ]),
  )

  const free: Candidate[] = [
    {
      name: 'bare SQL on PostgreSQL',
      children: [await startChild(program, ['sql', postgres.url])],
    },
    ...onDatabases.map(({ name, children }) => ({ name, children: children.slice(0, 1) })),
    { name: 'hearsay on the peers', children: contended[0].children.slice(-1) },
  ]
  for (const each of free) await measure(each, 0, flags.warmup / flags.contenders)
  const costs = (await compare(free, 0)).map(({ turns }) => 1e6 / turns)
  report.table(
    ['free lock', 'µs', 'time ÷ bare SQL'],
    costs.map((cost, index) => [free[index].name, whole(cost), ratio(cost / costs[0])]),
  )
  report.finish()
  await Promise.all([...contended, ...free].flatMap(({ children }) => children.map((c) => c.end())))
  redis.stop()
  await postgres.remove()
}

await withCleanup(main)
