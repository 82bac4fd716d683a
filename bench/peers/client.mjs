// One process under measurement: a member of a hearsay cluster, or a client of Redis or NATS. It does
// what its parent says. All of them do the same through `drivers`.
import { createRequire } from 'node:module'
import { pathToFileURL } from 'node:url'
import { serve } from '../support/child.mjs'

const [kind, where, modules] = process.argv.slice(2)
const require = createRequire(`${modules}/`)
const load = (name) => import(pathToFileURL(require.resolve(name)).href)
const LIMIT = { limit: 1_000_000_000, windowMs: 3_600_000 }

const drivers = {
  async hearsay() {
    const { joinCluster } = await import('../../packages/toolkit/dist/index.js')
    const join = where === '' ? [] : [JSON.parse(where)]
    const cluster = await joinCluster({ app: 'bench', join, logger: false })
    const topic = cluster.topic('bench')
    cluster.handle('get', (key) => `${key} is here`)
    const limiter = cluster.limiter('bench', LIMIT)
    return {
      address: JSON.stringify({ host: cluster.self.host, port: cluster.self.port }),
      name: cluster.self.name,
      subscribe: (listener) => topic.subscribe(listener),
      publish: (text) => topic.publish(text),
      ask: (member, key) => cluster.ask(member, 'get', key),
      take: (key) => limiter.take(key),
    }
  },
  async redis() {
    const { Redis } = await load('ioredis')
    const { RateLimiterRedis } = await load('rate-limiter-flexible')
    const enableAutoPipelining = process.env.PIPELINING === 'true'
    const client = new Redis(Number(where), { enableAutoPipelining })
    await client.set('key', 'key is here')
    const limiter = new RateLimiterRedis({
      storeClient: client,
      points: LIMIT.limit,
      duration: LIMIT.windowMs / 1_000,
    })
    return {
      async subscribe(listener) {
        const subscriber = client.duplicate()
        subscriber.on('message', (_channel, text) => listener(text))
        await subscriber.subscribe('bench')
      },
      publish: (text) => client.publish('bench', text),
      ask: (_member, key) => client.get(key),
      take: (key) => limiter.consume(key),
    }
  },
  async nats() {
    const { connect } = await load('@nats-io/transport-node')
    const client = await connect({ port: Number(where) })
    client.subscribe('get', {
      callback: (_error, message) => message.respond(`${message.string()} is here`),
    })
    return {
      async subscribe(listener) {
        client.subscribe('bench', { callback: (_error, message) => listener(message.string()) })
        await client.flush()
      },
      async publish(text, isLast) {
        client.publish('bench', text)
        if (isLast) await client.flush()
      },
      ask: async (_member, key) => (await client.request('get', key)).string(),
    }
  },
}

const driver = await drivers[kind]()
const nowUs = () => Number(process.hrtime.bigint() / 1_000n)
let received = 0
let expected = 0
let delays = []

const operations = {
  async subscribe() {
    await driver.subscribe((text) => {
      received++
      // A message that begins with a number says when it was sent.
      if (text.startsWith('@')) delays.push(nowUs() - Number(text.slice(1, 20)))
      if (received === expected) process.send({ op: 'received', at: nowUs() })
    })
  },
  expect({ count }) {
    received = 0
    expected = count
    delays = []
  },
  /** As fast as it goes, `window` messages under way. */
  async publish({ count, window, text }) {
    const startedAt = nowUs()
    for (let sent = 0; sent < count; ) {
      const round = []
      for (const end = Math.min(count, sent + window); sent < end; sent++) {
        round.push(driver.publish(text, sent === end - 1))
      }
      await Promise.all(round)
    }
    return startedAt
  },
  /** So many each millisecond, for latency. */
  async trickle({ count, text }) {
    for (let sent = 0; sent < count; sent++) {
      await new Promise((resolve) => setTimeout(resolve, 1))
      await driver.publish(`@${`${nowUs()}`.padStart(19, '0')}${text.slice(20)}`, true)
    }
  },
  delays: () => delays,
  /** One at a time; microseconds of each. */
  async ask({ count, member }) {
    const taken = []
    for (let index = 0; index < count; index++) {
      const from = process.hrtime.bigint()
      await driver.ask(member, 'key')
      taken.push(Number(process.hrtime.bigint() - from) / 1_000)
    }
    return taken
  },
  /** So many at once; microseconds of each. */
  async take({ count, clients, atOnce = 1 }) {
    const taken = []
    let begun = 0
    const next = async () => {
      while (begun < count) {
        const from = process.hrtime.bigint()
        await driver.take(`client-${begun++ % clients}`)
        taken.push(Number(process.hrtime.bigint() - from) / 1_000)
      }
    }
    await Promise.all(Array.from({ length: atOnce }, next))
    return taken
  },
}

serve(operations, { address: driver.address, name: driver.name })
