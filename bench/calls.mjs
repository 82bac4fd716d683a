// Single calls beside what teams use for them today: Redis with ioredis, and NATS with its client. One
// publisher and three subscribers as processes of their own; then questions, and a limiter.
//   node bench/calls.mjs
// Installs Debian's redis-server if it may, builds nats-server with Go, and gets the clients from npm.
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cpuOf, startChild } from './support/child.mjs'
import { installPeers, startNats, startRedis } from './support/peers.mjs'
import { median, Report, ratio, readFlags, summary, whole } from './support/report.mjs'

const SUBSCRIBERS = 3
/** Requests that a busy web server handles at a time, each with its take. */
const AT_ONCE = 50
/** Contenders take turns this often within a later measurement, so that noise hits all alike. */
const SLICES = 10
const KEY = Buffer.alloc(32, 7).toString('base64')

const flags = readFlags('Single calls beside Redis and NATS', {
  bytes: [100, 'bytes of a message'],
  trickle: [3_000, 'messages one by one, some 900 a second'],
  asks: [5_000, 'questions, one at a time'],
  later: [50_000, 'single messages, questions and takes before they are measured again'],
  turns: [5, 'turns'],
})
const root = fileURLToPath(new URL('..', import.meta.url))
const cache = installPeers()

const redis = async (env) => ({
  kind: 'redis',
  env,
  server: await startRedis(),
})
const contenders = {
  hearsay: { kind: 'hearsay' },
  'hearsay with a key': { kind: 'hearsay', env: { HEARSAY_KEY: KEY, HEARSAY_BIND: '127.0.0.1' } },
  Redis: await redis(),
  'Redis, pipelining': await redis({ PIPELINING: 'true' }),
  NATS: { kind: 'nats', server: await startNats() },
}
const REDIS = ['Redis', 'Redis, pipelining']
const LATER = ['hearsay', 'hearsay with a key', ...REDIS]
const report = new Report('Single calls beside Redis and NATS', flags, {
  processes: `one publisher and ${SUBSCRIBERS} subscribers in plain Node, on 127.0.0.1`,
  servers: 'Redis 7 without persistence; NATS without JetStream; one process each',
  ioredis: 'as it comes, and with enableAutoPipelining; each ratio is to the better of the two',
  later: `the same processes after ${whole(flags.later)} more single messages, questions and takes`,
  figures: `medians of ${flags.turns} turns, each contender once in each turn`,
})
const results = Object.fromEntries(Object.keys(contenders).map((name) => [name, []]))
try {
  for (let turn = 0; turn < flags.turns; turn++) await takeTurn()
} finally {
  for (const { server } of Object.values(contenders)) server?.stop()
}
tell()
report.finish()

async function takeTurn() {
  const groups = Object.entries(contenders).map(([name, each]) => ({
    ...each,
    name,
    clients: [],
    result: {},
  }))
  try {
    for (const group of groups) {
      await start(group)
      // Connections are made and the code is compiled before anything counts.
      await burst(group.clients, 20_000, 1_000)
      await measureSingles(group)
      results[group.name].push(group.result)
    }
    await measureLater(groups.filter(({ name }) => LATER.includes(name)))
  } finally {
    await Promise.all(groups.flatMap(({ clients }) => clients.map((each) => each.end())))
  }
}

async function start({ kind, env, server, clients }) {
  let where = server === undefined ? '' : `${server.port}`
  for (let index = 0; index <= SUBSCRIBERS; index++) {
    const client = await startChild(join(root, 'bench/peers/client.mjs'), [kind, where, cache], env)
    where ||= client.about.address
    clients.push(client)
  }
  for (const each of clients.slice(1)) await each.call('subscribe')
}

async function measureSingles(group) {
  const { kind, clients, result } = group
  const [first] = clients
  const delays = await trickle(group, flags.trickle)
  result.delayUs = median(delays)
  result.delayUs99 = percentile(delays, 0.99)
  await ask(group, flags.asks)
  result.askUs = median(await ask(group, flags.asks))
  if (kind === 'nats') return
  await first.call('take', { count: flags.asks, clients: 100 })
  await inSlices([group], 'take', flags.asks, 1, take)
  await inSlices([group], 'busyTake', flags.asks * 10, 1, (...given) => take(...given, AT_ONCE))
}

/** Node takes tens of thousands of calls to compile a path, in each process that it runs through. */
async function measureLater(groups) {
  for (const group of groups) {
    await burst(group.clients, flags.later, 1)
    await take(group, flags.later)
    await ask(group, flags.later)
    await trickle(group, flags.trickle)
  }
  await inSlices(groups, 'laterDelay', flags.trickle, SLICES, trickle)
  await inSlices(groups, 'laterAsk', flags.asks * 10, SLICES, ask)
  await inSlices(groups, 'laterTake', flags.asks * 10, SLICES, take)
}

/** Notes the median time of so many calls, and the CPU for each. */
async function inSlices(groups, name, count, slices, run) {
  const spent = async ({ clients, server }) => (await cpuOf(clients)) + (server?.cpu() ?? 0)
  const sums = groups.map((group) => ({ group, times: [], cpu: 0 }))
  for (let slice = 0; slice < slices; slice++) {
    for (const sum of sums) {
      const before = await spent(sum.group)
      sum.times.push(await run(sum.group, Math.ceil(count / slices)))
      sum.cpu += (await spent(sum.group)) - before
    }
  }
  for (const { group, times, cpu } of sums) {
    group.result[`${name}CpuUs`] = (cpu * 1_000_000) / count
    group.result[`${name}Us`] = median(times.flat())
  }
}

/** Microseconds of each. */
function ask({ clients: [first, second] }, count) {
  return first.call('ask', { count, member: second.about.name })
}

/** Microseconds of each. */
function take({ clients: [first] }, count, atOnce = 1) {
  return first.call('take', { count, clients: 10_000, atOnce })
}

/** Microseconds of each message to each subscriber. */
async function trickle({ clients: [publisher, ...subscribers] }, count) {
  const arrived = await expectAll(subscribers, count)
  await publisher.call('trickle', { count, text: 'x'.repeat(flags.bytes) })
  await arrived.all
  return (await Promise.all(subscribers.map((each) => each.call('delays')))).flat()
}

/** Seconds from the first message until the last subscriber has the last one. */
async function burst([publisher, ...subscribers], count, window) {
  const arrived = await expectAll(subscribers, count)
  const text = 'x'.repeat(flags.bytes)
  const from = await publisher.call('publish', { count, window, text })
  return (Math.max(...(await arrived.all).map(({ at }) => at)) - from) / 1_000_000
}

/** Resolves when all of them count: a message that came before would be missing. */
async function expectAll(subscribers, count) {
  const all = Promise.all(subscribers.map((each) => each.next('received')))
  await Promise.all(subscribers.map((each) => each.call('expect', { count })))
  return { all }
}

function tell() {
  const column = (key) =>
    Object.values(results).map((turns) => median(turns.map((each) => each[key])))
  report.table(
    ['', 'p50 ms', 'p99 ms'],
    Object.keys(results).map((name, index) => [
      name,
      (column('delayUs')[index] / 1_000).toFixed(2),
      (column('delayUs99')[index] / 1_000).toFixed(2),
    ]),
  )
  report.table(
    ['', 'one question, ms', 'one take, ms', 'its CPU, us', `of ${AT_ONCE} at once, ms`, 'CPU, us'],
    Object.keys(results).map((name, index) => [
      name,
      (column('askUs')[index] / 1_000).toFixed(3),
      ...(contenders[name].kind === 'nats'
        ? ['', '', '', '']
        : [
            (column('takeUs')[index] / 1_000).toFixed(3),
            column('takeCpuUs')[index].toFixed(0),
            (column('busyTakeUs')[index] / 1_000).toFixed(3),
            column('busyTakeCpuUs')[index].toFixed(0),
          ]),
    ]),
  )
  report.table(
    ['later', 'p50 ms', 'one question, ms', 'one take, ms', 'its CPU, us'],
    LATER.map((name, index) => [
      name,
      (column('laterDelayUs')[index] / 1_000).toFixed(3),
      (column('laterAskUs')[index] / 1_000).toFixed(3),
      (column('laterTakeUs')[index] / 1_000).toFixed(3),
      column('laterTakeCpuUs')[index].toFixed(0),
    ]),
  )
  const beside = (name, key) =>
    median(results[name].map((turn, index) => turn[key] / results.hearsay[index][key]))
  const besideRedis = (key) => Math.min(...REDIS.map((name) => beside(name, key)))
  const ratios = [
    ['p50 of Redis beside ours', besideRedis('delayUs')],
    ['  later', besideRedis('laterDelayUs')],
    ['GET at Redis beside a question', besideRedis('askUs')],
    ['  later', besideRedis('laterAskUs')],
    ['a take at Redis beside ours', besideRedis('takeUs')],
    ['  later', besideRedis('laterTakeUs')],
    ['its CPU', besideRedis('takeCpuUs')],
    ['  later', besideRedis('laterTakeCpuUs')],
    [`one of ${AT_ONCE} at once`, besideRedis('busyTakeUs')],
    ['its CPU', besideRedis('busyTakeCpuUs')],
  ]
  for (const [what, value] of ratios) {
    report.say(`  ${what}: ${ratio(value)}`)
  }
  for (const [name, turns] of Object.entries(results)) {
    const series = Object.keys(turns[0]).map((key) => [
      key,
      summary(turns.map((each) => each[key])),
    ])
    report.keep(name, Object.fromEntries(series))
  }
}

function percentile(values, part) {
  return values.sort((one, other) => one - other)[Math.floor(values.length * part)]
}
