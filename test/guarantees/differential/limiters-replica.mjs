// A replica with each limiter adapter and its Redis original. Arguments: the folder with the Redis
// packages, and the URL of the server.
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'hearsay'
import { HearsayThrottlerStorage } from 'hearsay/nestjs'
import { ExpressStore, FastifyStore } from 'hearsay/rate-limit'
import { RateLimiterHearsay } from 'hearsay/rate-limiter-flexible'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { express, fastifyApp, flexible, throttler } from './limiter-hosts.mjs'

const [folder, url] = process.argv.slice(2)
const require = createRequire(`${folder}/`)
const redis = new (require('ioredis'))(url)
const { RedisStore } = require('rate-limit-redis')
const { ThrottlerStorageRedisService } = require('@nest-lab/throttler-storage-redis')
const cluster = await joinCluster()

const storage = new HearsayThrottlerStorage()
await storage.onModuleInit()
const adapters = {
  'express-rate-limit': [
    await express(new RedisStore({ sendCommand: (...command) => redis.call(...command) })),
    await express(new ExpressStore('api')),
  ],
  '@fastify/rate-limit': [await fastifyApp({ redis }), await fastifyApp({ store: FastifyStore })],
  'rate-limiter-flexible': [
    flexible(RateLimiterRedis, { storeClient: redis }),
    flexible(RateLimiterHearsay),
  ],
  '@nestjs/throttler': [throttler(new ThrottlerStorageRedisService(redis)), throttler(storage)],
}

export async function ready(members) {
  await cluster.ready({ members })
}

/** Makes the call on both. `isLate` is true if hearsay took so long that it may have counted alone. */
export async function both(adapter, call, key) {
  const [original, ours] = adapters[adapter]
  const onRedis = await original[call](key)
  const startedAt = performance.now()
  const onHearsay = await ours[call](key)
  const waitMs = adapter === '@nestjs/throttler' ? 500 : 50
  return { onRedis, onHearsay, isLate: performance.now() - startedAt >= waitMs - 1 }
}

/** Blocks as a synchronous bcrypt does, without taking a core from the other processes. */
export function stall(ms) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}

/** Gives this process the time to send and to read its notices. */
export const pause = () => sleep(30)
