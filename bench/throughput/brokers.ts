// The clients are installed by the benchmark, so the parts that it uses are declared here.
import { Buffer } from 'node:buffer'
import { createRequire } from 'node:module'
import { HOST } from '../support/keyed-cluster.ts'
import { type Corkable, corkEachTurn } from '../support/redis-modes.ts'
import { ANSWER, type Driver, LIMIT, TOPICS, withDate } from './loads.ts'

interface RedisClient extends Corkable {
  set(key: string, value: string): Promise<unknown>
  get(key: string): Promise<string>
  publish(topic: string, data: Buffer | string): Promise<unknown>
  subscribe(...topics: string[]): Promise<unknown>
  on(event: 'messageBuffer', listener: (topic: Buffer, data: Buffer) => void): void
}

type RedisLimiter = new (options: object) => { consume(key: string): Promise<unknown> }

interface NatsMessage {
  readonly data: Uint8Array
  json(): unknown
  respond(text: string): void
}

interface NatsClient {
  subscribe(topic: string, options: { callback(error: unknown, message: NatsMessage): void }): void
  publish(topic: string, data: Buffer | string): void
  request(topic: string, text: string, options: { timeout: number }): Promise<NatsMessage>
  flush(): Promise<void>
}

const require = createRequire(new URL('../../.cache/bench/peers/', import.meta.url))
const BRACE = '{'.charCodeAt(0)

export async function redis(port: number, modes: readonly string[]): Promise<Driver> {
  const { Redis } = require('ioredis') as { Redis: new (options: object) => RedisClient }
  const tls = modes.includes('tls') ? { rejectUnauthorized: false } : undefined
  const client = new Redis({
    host: HOST,
    port,
    tls,
    enableAutoPipelining: modes.includes('pipelined'),
  })
  await client.set('key', JSON.stringify(ANSWER))
  if (modes.includes('corked')) corkEachTurn(client)
  const { RateLimiterRedis } = require('rate-limiter-flexible') as {
    RateLimiterRedis: RedisLimiter
  }
  const limit = { points: LIMIT.limit, duration: LIMIT.windowMs / 1_000 }
  const limiter = new RateLimiterRedis({ storeClient: client, ...limit })
  return {
    subscribe: (listener) => {
      client.on('messageBuffer', (_topic, data) => {
        listener(data[0] === BRACE ? withDate(JSON.parse(data.toString())) : data)
      })
      return client.subscribe(...TOPICS)
    },
    publish: (topic, value) => client.publish(topic, serialize(value)),
    ask: () => client.get('key').then(JSON.parse),
    take: (key) => limiter.consume(key),
  }
}

export async function nats(port: number): Promise<Driver> {
  const library = require('@nats-io/transport-node') as {
    connect(options: object): Promise<NatsClient>
  }
  const client = await library.connect({ port, noAsyncTraces: true })
  return {
    subscribe: (listener, isAnswering) => {
      const callback = (_error: unknown, message: NatsMessage): void => {
        listener(message.data[0] === BRACE ? withDate(message.json()) : message.data)
      }
      for (const topic of TOPICS) client.subscribe(topic, { callback })
      if (isAnswering) {
        client.subscribe('get', {
          callback: (_error, message) => message.respond(JSON.stringify(ANSWER)),
        })
      }
      return client.flush()
    },
    publish: (topic, value) => client.publish(topic, serialize(value)),
    flush: () => client.flush(),
    ask: async () => (await client.request('get', 'key', { timeout: 5_000 })).json(),
  }
}

function serialize(value: object): Buffer | string {
  return Buffer.isBuffer(value) ? value : JSON.stringify(value)
}
