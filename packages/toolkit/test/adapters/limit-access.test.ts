import fastifyRateLimit from '@fastify/rate-limit'
import { Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { ThrottlerGuard } from '@nestjs/throttler'
import { rateLimit } from 'express-rate-limit'
import fastify from 'fastify'
import { expect, it, onTestFinished } from 'vitest'
import { HearsayModule } from '../../src/adapters/nestjs/module.ts'
import { modulesByCluster } from '../../src/adapters/nestjs/throttler-access.ts'
import { HearsayThrottlerStorage } from '../../src/adapters/nestjs/throttler-storage.ts'
import { ExpressStore, FastifyStore } from '../../src/adapters/rate-limit.ts'
import { RateLimiterHearsay } from '../../src/adapters/rate-limiter-flexible.ts'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { virtualCluster } from './virtual.ts'

/** Asks as `hearsay limit` does. */
const operatorAt = (cluster) => ({
  ask: (limiter, key, reset = false) =>
    internalsOf(cluster).limits.ask({ limiter, key, reset }, 1_000),
})

it('the `hearsay limit` command finds an express-rate-limit store by its name, even if its limit is computed by a function', async () => {
  const { members } = await virtualCluster(3)
  const { ask } = operatorAt(members[2])
  for (const [name, limit] of [
    ['fastify', 1],
    ['computed', () => 1],
  ]) {
    const store = new ExpressStore(name, { cluster: members[0] })
    rateLimit({ windowMs: 60_000, limit, store })
    await store.increment('ada')
  }
  expect((await ask('fastify', 'ada')).state).toMatchObject({
    allowed: false,
    used: 1,
    limit: 1,
    remaining: 0,
  })
  expect((await ask('computed', 'ada')).state).toEqual({
    used: 1,
    retryAfterMs: 0,
    resetAfterMs: expect.any(Number),
  })
})

it('the `hearsay limit` command unblocks a key only in the rate-limiter-flexible limiter that has the given keyPrefix', async () => {
  const { members } = await virtualCluster(3)
  const { ask } = operatorAt(members[2])
  const limiters = ['logins', 'mails'].map(
    (keyPrefix) =>
      new RateLimiterHearsay({
        cluster: members[0],
        keyPrefix,
        points: 1,
        duration: 60,
        blockDuration: 600,
      }),
  )
  const consume = () =>
    Promise.all(
      limiters.map((each) =>
        each.consume('ada').then(
          () => true,
          () => false,
        ),
      ),
    )
  await consume()
  expect(await consume()).toEqual([false, false])
  expect((await ask('logins', 'ada', true)).state).toMatchObject({
    allowed: false,
    retryAfterMs: expect.closeTo(600_000, -3),
  })
  expect(await consume()).toEqual([true, false])
})

it("the `hearsay limit` command identifies Fastify's rate limits by their store name and route", {
  tags: 'slow',
}, async () => {
  const {
    members: [cluster],
  } = await virtualCluster(1)
  const { ask } = operatorAt(cluster)
  const app = fastify()
  onTestFinished(() => app.close())
  await app.register(fastifyRateLimit, {
    max: 5,
    timeWindow: 60_000,
    store: FastifyStore.with({ name: 'shop', cluster }),
  })
  app.get('/', () => 'here')
  app.get('/login', { config: { rateLimit: { max: 1 } } }, () => 'here')
  const status = async (url) => (await app.inject(url)).statusCode
  expect([await status('/'), await status('/login'), await status('/login')]).toEqual([
    200, 200, 429,
  ])
  expect((await ask('other', '')).known).toEqual(['shop', 'shop GET /login'])
  expect((await ask('shop GET /login', '127.0.0.1', true)).state).toMatchObject({
    used: 2,
    limit: 1,
  })
  expect(await status('/login')).toBe(200)
})

it("the `hearsay limit` command uses a client's address to find its NestJS throttler counts on all routes, even after a deploy", {
  tags: 'slow',
}, async () => {
  class Base {
    list() {}
  }
  class Orders extends Base {
    create() {}
  }
  const modules = new Map([['app', { controllers: new Map([[Orders, { metatype: Orders }]]) }]])
  const { network, members } = await virtualCluster(2)
  const start = async (cluster) => {
    new HearsayModule(cluster, modules)
    const storage = new HearsayThrottlerStorage({ cluster })
    await storage.onModuleInit()
    await network.advance(100)
    return storage
  }
  const isBlocked = async (storage, method, client) => {
    const context = { getClass: () => Orders, getHandler: () => Orders.prototype[method] }
    const key = ThrottlerGuard.prototype.generateKey(context, client, 'default')
    return (await storage.increment(key, 60_000, 1, 600_000, 'default')).isBlocked
  }
  const both = async (storage, client) => [
    await isBlocked(storage, 'list', client),
    await isBlocked(storage, 'create', client),
  ]
  const [first] = [await start(members[0]), await start(members[1])]
  for (const client of ['ada', 'ada', 'bob', 'bob']) await both(first, client)
  const fresh = await network.join()
  const storage = await start(fresh)
  for (const old of members) await old.leave()
  const { ask } = operatorAt(fresh)
  expect((await ask('default', 'eve')).state).toMatchObject({ allowed: true, used: 0 })
  expect((await ask('default', 'ada', true)).state).toMatchObject({ allowed: false, used: 2 })
  await ask('default', 'Orders-list-default-bob', true)
  expect([await both(storage, 'ada'), await both(storage, 'bob')]).toEqual([
    [false, false],
    [false, true],
  ])
})

it('HearsayModule records the controllers of a real Nest application, so that the `hearsay limit` command can find them', async () => {
  class Orders {}
  class App {}
  const options = { app: 'shop', join: [], thread: false, logger: false }
  Module({ imports: [HearsayModule.forRoot(options)], controllers: [Orders] })(App)
  const app = await NestFactory.createApplicationContext(App, { logger: false })
  onTestFinished(() => app.close())
  const modules = [...modulesByCluster.get(app.get('hearsay:cluster')).values()]
  expect(
    modules.flatMap(({ controllers }) => [...controllers.values()].map(({ metatype }) => metatype)),
  ).toEqual([Orders])
})
