import { describe, expect, it, onTestFinished } from 'vitest'
import { HearsayThrottlerStorage } from '../../src/adapters/nestjs/throttler-storage.ts'
import { ExpressStore, FastifyStore } from '../../src/adapters/rate-limit.ts'
import { Deployment } from '../../src/testing/deployment.ts'

const [SHORT_MS, LONG_MS] = [5_000, 86_400_000]
const keys = ['a', 'b', 'c', 'd', 'e', 'f']

async function start(count: number) {
  const world = new Deployment(1)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const all = []
  while (all.length < count) all.push(await world.join({}))
  await world.advance(1_000)
  const each = (call) => world.during(Promise.all(keys.map(call)))
  return { world, all, each }
}

describe.each([true, false])('after the window of a limiter is shortened (exact: %s),', (exact) => {
  /** Every key has used up its limit under the long window, and its refusal is cached. */
  async function usedUp() {
    const setting = await start(3)
    const limiterAt = (index, windowMs) =>
      setting.all[index].cluster.limiter('api', { limit: 100, windowMs, exact })
    for (const cost of [100, 1]) await setting.each((key) => limiterAt(0, LONG_MS).take(key, cost))
    const call = (index, method = 'take') =>
      setting.each((key) => limiterAt(index, SHORT_MS)[method](key))
    return { ...setting, call }
  }

  it.each([
    ['take', 0],
    ['take', 1],
    ['peek', 1],
  ])('%s in process %i refuses a used-up key for one new window', async (method, index) => {
    const { world, call } = await usedUp()
    const refusal = { allowed: false, retryAfterMs: SHORT_MS }
    expect(await call(index, method)).toMatchObject(keys.map(() => refusal))
    await world.advance(SHORT_MS + 100)
    expect(await call(index)).toMatchObject(keys.map(() => ({ allowed: true })))
  })

  it('the crash of a counting process does not bring the long window back', async () => {
    const { world, all, call } = await usedUp()
    await call(1)
    await world.advance(100)
    all[2].crash()
    await world.advance(SHORT_MS + 5_000)
    expect(await call(0)).toMatchObject(keys.map(() => ({ allowed: true })))
  })
})

describe('after the window of a rate limit store is shortened,', () => {
  const express = (cluster, windowMs) => {
    const store = new ExpressStore('api', { cluster })
    store.init({ windowMs, limit: 100 })
    return async (key) => (await store.increment(key)).totalHits
  }
  const fastify = (settings) => (cluster, timeWindow) => {
    const store = new (FastifyStore.with({ cluster, name: 'api' }))({ ...settings, timeWindow })
    return (key) =>
      new Promise((resolve) => store.incr(key, (_, { current }) => resolve(current), timeWindow))
  }

  it.each([
    ['Express starts a new count in time', express, 1],
    ['Fastify starts a new count in time', fastify({ max: 100 }), 1],
    [
      "Fastify keeps a window that may be a client's backoff",
      fastify({ max: 100, exponentialBackoff: true }),
      3,
    ],
  ])('%s', async (_, open, expected) => {
    const { world, all, each } = await start(2)
    await each(open(all[0].cluster, LONG_MS))
    const hit = open(all[1].cluster, SHORT_MS)
    expect(await each(hit)).toEqual(keys.map(() => 2))
    await world.advance(SHORT_MS + 100)
    expect(await each(hit)).toEqual(keys.map(() => expected))
  })
})

it.each([
  ['ends a default block in time', (ttlMs) => ttlMs, false],
  ['forgets the hits in time', () => 0, false],
  ['keeps a longer ban', (ttlMs) => 2 * ttlMs, true],
])("after its ttl is shortened, NestJS's throttler %s", async (_, blockMsOf, isStillBlocked) => {
  const { world, all, each } = await start(1)
  const storage = new HearsayThrottlerStorage({ cluster: all[0].cluster })
  await storage.onModuleInit()
  const hit = (ttlMs) =>
    each(async (key) => (await storage.increment(key, ttlMs, 1, blockMsOf(ttlMs), 'api')).isBlocked)
  await hit(LONG_MS)
  await hit(LONG_MS)
  expect(await hit(SHORT_MS)).toEqual(keys.map(() => true))
  await world.advance(3 * SHORT_MS)
  expect(await hit(SHORT_MS)).toEqual(keys.map(() => isStillBlocked))
})
