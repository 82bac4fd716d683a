// A process of redis.slow.suite.ts. Its argument, `redis` or `hearsay`, is each host's transport.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { setImmediate as turn } from 'node:timers/promises'
import { createRedisEventTarget } from '@graphql-yoga/redis-event-target'
import { RedisMessageProvider } from '@qified/redis'
import { createAdapter as redisAdapter } from '@socket.io/redis-adapter'
import { BentoCache, bentostore } from 'bentocache'
import { memoryDriver } from 'bentocache/drivers/memory'
import { redisBusDriver } from 'bentocache/drivers/redis'
import { Cacheable, createKeyv } from 'cacheable'
import { redis as redisSync } from 'crossws/sync'
import { buildSchema, parse, subscribe as subscribeQuery } from 'graphql'
import { RedisPubSub } from 'graphql-redis-subscriptions'
import { joinCluster } from 'hearsay'
import { hearsayBusDriver } from 'hearsay/bentocache'
import { inStep } from 'hearsay/cacheable'
import { hearsaySync } from 'hearsay/crossws'
import { HearsayPubSub } from 'hearsay/graphql-subscriptions'
import { HearsayEventTarget } from 'hearsay/graphql-yoga'
import { hearsayEmitter } from 'hearsay/mqemitter'
import { createAdapter } from 'hearsay/socket.io'
import { Redis } from 'ioredis'
import redisEmitter from 'mqemitter-redis'
import { Server } from 'socket.io'
import { Manager } from 'socket.io-client'

const isRedis = process.argv[2] === 'redis'
// The commands with which ioredis opens a connection fail if a subscription overtakes them.
const connection = { host: '127.0.0.1', enableReadyCheck: false, disableClientInfo: true }
const redis = () => new Redis(connection)
const cluster = isRedis ? undefined : await joinCluster()
const range = (count) => Array.from({ length: count }, (_, index) => index)

/** For a host with one stream of messages, which the application sorts by itself. */
function listeners() {
  const byName = new Map()
  return {
    subscribe: (name, listener) => void byName.set(name, [...(byName.get(name) ?? []), listener]),
    deliver(name, message) {
      for (const listener of byName.get(name) ?? []) listener(message)
    },
  }
}

/** Each host as `subscribe(name, listener)` and `publish(name, message)`, for the names a and b. */
const hosts = {
  async 'socket.io'() {
    const http = createServer()
    await once(http.listen(0, '127.0.0.1'), 'listening')
    const adapter = isRedis
      ? redisAdapter(redis(), redis(), { requestsTimeout: 60_000 })
      : createAdapter(cluster)
    const io = new Server(http, { adapter })
    io.of('/a').on('connection', (socket) => {
      socket.data.profile = 'x'.repeat(1_000)
      socket.on('count', async (answer) =>
        answer((await io.of('/a').timeout(60_000).fetchSockets()).length),
      )
    })
    io.of('/b')
    const connect = () =>
      new Manager(`http://127.0.0.1:${http.address().port}`, { transports: ['websocket'] })
    const clients = []
    let manager
    return {
      clients,
      // A client of b shares the connection of the last client of a.
      async subscribe(name, listener) {
        if (name === 'a') manager = connect()
        const client = manager.socket(`/${name}`).on('message', listener)
        clients.push(client)
        await new Promise((resolve) => client.once('connect', resolve))
      },
      publish: (name, message) => io.of(`/${name}`).emit('message', message),
    }
  },

  async crossws() {
    const { subscribe, deliver } = listeners()
    const sync = isRedis ? redisSync({ client: redis(), channel: 'chat' }) : hearsaySync
    const driver = sync({ id: String(process.pid) })
    await driver.subscribe(({ topic, data }) => deliver(topic, JSON.parse(data)))
    const publish = (topic, message) =>
      driver.publish({ namespace: '', topic, data: JSON.stringify(message) })
    return { subscribe, publish }
  },

  mqemitter() {
    const emitter = isRedis ? redisEmitter(connection) : hearsayEmitter()
    const subscribe = (topic, listener) => {
      const notify = ({ payload }, done) => done(void listener(payload))
      return new Promise((resolve) => emitter.on(topic, notify, resolve))
    }
    const publish = (topic, payload) =>
      new Promise((resolve) => emitter.emit({ topic, payload }, resolve))
    return { subscribe, publish }
  },

  'graphql-subscriptions'() {
    const pubsub = isRedis
      ? new RedisPubSub({ publisher: redis(), subscriber: redis() })
      : new HearsayPubSub()
    return {
      subscribe: (name, listener) => pubsub.subscribe(`graphql ${name}`, listener),
      publish: (name, message) => pubsub.publish(`graphql ${name}`, message),
    }
  },

  'graphql-yoga'() {
    const target = isRedis
      ? createRedisEventTarget({ publishClient: redis(), subscribeClient: redis() })
      : new HearsayEventTarget()
    return {
      subscribe: (name, listener) =>
        target.addEventListener(`yoga ${name}`, ({ detail }) => listener(detail)),
      publish: (name, detail) => target.dispatchEvent(new CustomEvent(`yoga ${name}`, { detail })),
    }
  },

  /** The recipe of the manual: a resolver returns a topic. On Redis, it returns the PubSub's iterator. */
  'a GraphQL resolver'() {
    const pubsub = isRedis && new RedisPubSub({ publisher: redis(), subscriber: redis() })
    const schema = buildSchema('scalar Any type Query { a: Int } type Subscription { row: Any }')
    const document = parse('subscription { row }')
    const field = schema.getSubscriptionType().getFields().row
    field.resolve = (message) => (isRedis ? message : message.data)
    field.subscribe = (_root, _args, name) =>
      isRedis ? pubsub.asyncIterableIterator(name) : cluster.topic(name)
    const read = async (results, listener) => {
      for await (const { data } of results) listener(data.row)
    }
    return {
      subscribe: async (name, listener) =>
        void read(await subscribeQuery({ schema, document, contextValue: name }), listener),
      publish: (name, message) =>
        isRedis ? pubsub.publish(name, message) : cluster.topic(name).publish(message),
    }
  },

  cacheable() {
    const { subscribe, deliver } = listeners()
    const primary = createKeyv({ lruSize: 10 })
    primary.onHook('before:set', ({ key, value }) => deliver(key[0], value))
    const cache = isRedis
      ? new Cacheable({ primary, sync: { qified: new RedisMessageProvider() } })
      : inStep(new Cacheable({ primary }))
    return { subscribe, publish: (name, message) => cache.set(`${name} ${message.id}`, message) }
  },

  bentocache() {
    const { subscribe, deliver } = listeners()
    const bus = isRedis ? redisBusDriver({ connection }) : hearsayBusDriver()
    const memory = bentostore().useL1Layer(memoryDriver()).useBus(bus)
    const cache = new BentoCache({ default: 'memory', stores: { memory } })
    cache.on('bus:message:received', ({ message: { keys } }) => {
      if (keys.length > 0) deliver(keys[0], JSON.parse(keys[1]))
    })
    cache.use('memory')
    const publish = (name, message) => cache.deleteMany({ keys: [name, JSON.stringify(message)] })
    return { subscribe, publish }
  },
}

let host
let received = []

export async function open(name) {
  await cluster?.ready({ members: 2 })
  host = await hosts[name]()
}

export async function subscribe(names) {
  const listener = ({ id, text, at }) => received.push([id, text.length, typeof at])
  for (const name of names) await host.subscribe(name, listener)
}

/** Publishes to the names in turn. A host that cannot be awaited gets one message in each turn. */
export async function publish({ count, bytes = 1, names = ['a'], isAwaited = false }) {
  const text = 'x'.repeat(bytes)
  for (const id of range(count)) {
    const result = host.publish(names[id % names.length], { id, text, at: new Date(0) })
    if (isAwaited) await (result instanceof Promise ? result : turn())
  }
}

export function block(durationMs) {
  setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs))
}

export const countReceived = () => received.length

export function takeReceived() {
  const all = received
  received = []
  return all
}

/** Each client of Socket.IO has its server call `fetchSockets`. */
export const countFromClients = () =>
  Promise.all(host.clients.map((client) => client.timeout(60_000).emitWithAck('count')))

export const gaps = () => cluster?.stats().messages.gaps ?? 0
