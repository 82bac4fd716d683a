// An HTTP server whose requests each make one call, await it and respond.
import { once } from 'node:events'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { serve } from '../support/child.mjs'
import { HOST, joinWithKey } from '../support/keyed-cluster.ts'
import { type Corkable, corkEachTurn } from '../support/redis-modes.ts'
import { type About, type Call, REPLICAS } from './calls.ts'

type Driver = Record<Exclude<Call, 'nothing'>, (serial: number) => Promise<unknown>> & {
  readonly gossipPort: number
  ready(): unknown
}

/** The client is installed by the benchmark, so the parts that it uses are declared here. */
interface RedisClient extends Corkable {
  on(event: 'message', listener: (topic: string, text: string) => void): void
  subscribe(...topics: string[]): Promise<unknown>
  publish(topic: string, text: string): Promise<unknown>
  get(key: string): Promise<string>
  set(key: string, value: string, ...options: (string | number)[]): Promise<string | null>
  defineCommand(name: string, definition: { numberOfKeys: number; lua: string }): void
  take(key: string, windowMs: number): Promise<unknown>
  unlock(key: string, holder: string): Promise<unknown>
}

const { createServer } = process.getBuiltinModule('node:http')
const MESSAGE = { id: 7, text: 'x'.repeat(80) }
const ANSWER = { left: 3 }
const ROOMS = Array.from({ length: 1_000 }, (_, room) => `room${room}`)
const USERS = 5_000
const TENANTS = 50
const WINDOW_MS = 60_000
const TAKE = `local count = redis.call('incr', KEYS[1])
  if count == 1 then redis.call('pexpire', KEYS[1], ARGV[1]) end
  return {count, redis.call('pttl', KEYS[1])}`
const UNLOCK = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end
  return 0`

let received = 0
let onReceived: (() => void) | undefined

function listener(_message: unknown): void {
  received++
  onReceived?.()
}

async function hearsay(seedPort: number): Promise<Driver> {
  const cluster = await joinWithKey(seedPort)
  for (const room of ROOMS) cluster.topic(room).subscribe(listener)
  cluster.handle('get', () => ANSWER)
  const limiter = cluster.limiter('api', { limit: 1e9, windowMs: WINDOW_MS })
  const inexact = cluster.limiter('busy', { limit: 1e9, windowMs: WINDOW_MS, exact: false })
  let next = ''
  return {
    gossipPort: cluster.self.port,
    ready: async () => {
      await cluster.ready({ members: REPLICAS })
      const names = cluster.members.map(({ name }) => name).sort()
      next = names[(names.indexOf(cluster.self.name) + 1) % REPLICAS]
    },
    publish: (serial) => cluster.topic(ROOMS[serial % ROOMS.length]).publish(MESSAGE),
    take: (serial) => limiter.take(`user${serial % USERS}`),
    reserved: (serial) => inexact.take(`tenant${serial % TENANTS}`),
    ask: () => cluster.ask(next, 'get', 'key'),
    lock: (serial) => cluster.lock(`invoice${serial}`, () => undefined),
  }
}

async function redis(port: number, mode: string): Promise<Driver> {
  const require = createRequire(new URL('../../.cache/bench/peers/', import.meta.url))
  const { Redis } = require('ioredis') as { Redis: new (options: object) => RedisClient }
  const client = new Redis({ host: HOST, port, enableAutoPipelining: mode === 'pipelined' })
  const subscriber = new Redis({ host: HOST, port })
  subscriber.on('message', (_room, text) => listener(JSON.parse(text)))
  await subscriber.subscribe(...ROOMS)
  await client.set('key', JSON.stringify(ANSWER))
  if (mode === 'corked') corkEachTurn(client)
  client.defineCommand('take', { numberOfKeys: 1, lua: TAKE })
  client.defineCommand('unlock', { numberOfKeys: 1, lua: UNLOCK })
  return {
    gossipPort: 0,
    ready: () => undefined,
    publish: (serial) => client.publish(ROOMS[serial % ROOMS.length], JSON.stringify(MESSAGE)),
    take: (serial) => client.take(`api:user${serial % USERS}`, WINDOW_MS),
    reserved: (serial) => client.take(`busy:tenant${serial % TENANTS}`, WINDOW_MS),
    ask: () => client.get('key').then(JSON.parse),
    // The two commands and the renewal timer of redis-semaphore.
    lock: async (serial) => {
      const [key, holder] = [`invoice${serial}`, `${process.pid}-${serial}`]
      const answer = await client.set(key, holder, 'PX', 10_000, 'NX')
      if (answer !== 'OK') throw new Error(`${key} was not free.`)
      clearInterval(setInterval(() => undefined, 8_000))
      await client.unlock(key, holder)
    },
  }
}

const [kind, port] = process.argv.slice(2)
const driver = await (kind === 'hearsay' ? hearsay(+port) : redis(+port, kind))
const server = createServer(({ url = '' }, response) => {
  const [, call, serial] = url.split('/') as [string, Call, string]
  if (call === 'nothing') response.end('ok')
  else void driver[call](Number(serial)).then(() => response.end('ok'))
})
server.keepAliveTimeout = 0
await once(server.listen(0, HOST), 'listening')
const about: About = {
  httpPort: (server.address() as AddressInfo).port,
  gossipPort: driver.gossipPort,
}
serve(
  {
    ready: () => driver.ready(),
    received: ({ count }: { count: number }) =>
      new Promise<void>((resolve) => {
        onReceived = () => {
          if (received < count) return
          onReceived = undefined
          resolve()
        }
        onReceived()
      }),
  },
  about,
)
