import { expect, it } from 'vitest'
import { createNetwork, eventually, root, startMember } from '../../support/index.ts'
import { slowIt } from '../../support/variants.ts'
import { buildLastRelease } from './release.ts'

/** Gives the process functions that count each key once, in a limiter and in Nest's throttler. */
async function prepare(cluster, checkout) {
  const { createRequire } = process.getBuiltinModule('node:module')
  const require = createRequire(`${checkout}/packages/toolkit/package.json`)
  const storage = new (require('hearsay/nestjs').HearsayThrottlerStorage)({ cluster })
  await storage.onModuleInit()
  const store = new (require('hearsay/rate-limit').ExpressStore)('api', { cluster })
  store.init({ windowMs: 600_000, limit: 2 })
  const distinct = async (round, count) => {
    const keys = Array.from({ length: 24 }, (_, index) => `key ${round} ${index}`)
    return [...new Set(await Promise.all(keys.map(count)))]
  }
  const timed = (slowMs, work) => async (round) => {
    const startedAt = performance.now()
    const result = await work(round)
    return { ...result, wasSlow: performance.now() - startedAt >= slowMs }
  }
  const hit = (key, limit) => storage.increment(key, 600_000, limit, 600_000, `limit ${limit}`)
  globalThis.taken = (round) => distinct(round, async (key) => (await store.get(key)).totalHits)
  // A take waits 50 ms for the owner. The throttler waits 500 ms.
  globalThis.take = timed(45, async (round) => {
    await distinct(round, (key) => store.increment(key))
  })
  globalThis.hit = timed(495, async (round) => ({
    hits: await distinct(round, async (key) => (await hit(key, 100)).totalHits),
    blocked: await distinct(round, async (key) => (await hit(key, 1)).isBlocked),
  }))
}

/**
 * Counts each key once more. On a busy machine the caller may count alone, and while a key moves,
 * that call can be lost. So a slow call starts with new keys.
 */
function countInTime(member, call: 'take' | 'hit', keys: { round: number; count: number }) {
  return eventually(`a ${call} in time`, async () => {
    const seen = await member.run((_, name, round) => globalThis[name](round), call, keys.round)
    if (seen.wasSlow) Object.assign(keys, { round: keys.round + 1, count: 0 })
    else keys.count++
    expect(seen.wasSlow).toBe(false)
    return seen
  })
}

it('a rate limiter keeps its counts and blocked keys through a rolling upgrade from the last release, and through the rollback', async () => {
  const [network, old] = await Promise.all([createNetwork(), buildLastRelease()])
  const start = async (checkout: string) => {
    const member = await startMember({ host: network.publish(network.hosts(1))[0], checkout })
    await member.run(prepare, checkout)
    return member
  }
  const all = [await start(old), await start(old)]
  const takes = { round: 0, count: 0 }
  const hits = { round: 0, count: 0 }
  const countEverywhere = async () => {
    for (const member of all) {
      // On a busy machine, a read that waits for 50 ms is answered by the caller.
      await eventually('the counts', async () => {
        const taken = await member.run((_, round) => globalThis.taken(round), takes.round)
        expect(taken).toEqual([takes.count])
      })
      await countInTime(member, 'take', takes)
      const seen = await countInTime(member, 'hit', hits)
      expect(seen).toMatchObject({ hits: [hits.count], blocked: [hits.count > 1] })
    }
  }
  await countEverywhere()
  for (const checkout of [root, root, old, old]) {
    all.push(await start(checkout))
    await countEverywhere()
    await all.shift().stop()
    await countEverywhere()
  }
})

/** Gives the process a function that makes a call of rate-limiter-flexible for each key. */
function prepareFlexible(cluster, checkout) {
  const { createRequire } = process.getBuiltinModule('node:module')
  const require = createRequire(`${checkout}/packages/toolkit/package.json`)
  const { RateLimiterHearsay } = require('hearsay/rate-limiter-flexible')
  const limiter = new RateLimiterHearsay({ cluster, points: 5, duration: 600 })
  const keys = Array.from({ length: 24 }, (_, index) => `key ${index}`)
  globalThis.each = async (call, ...args) => {
    const results = await Promise.all(keys.map((key) => limiter[call](key, ...args)))
    return [...new Set(results.map((result) => result?.consumedPoints ?? 0))]
  }
}

slowIt(
  'a rate limiter can reset and block keys in a cluster where one process runs the last release',
  async () => {
    const [network, checkout] = await Promise.all([createNetwork(), buildLastRelease()])
    const hosts = network.publish(network.hosts(3))
    const all = []
    for (const from of [checkout, root, root]) {
      all.push(await startMember({ host: hosts[all.length], checkout: from }))
      await all.at(-1).run(prepareFlexible, from)
    }
    const [old, current, third] = all
    const each = (member, ...args) => member.run((_, given) => globalThis.each(...given), args)
    // On a busy machine, a read that waits for 50 ms is answered by the caller.
    const expectCount = async (count: number, members = all) => {
      for (const member of members) {
        await eventually('the count', async () =>
          expect(await each(member, 'get')).toEqual([count]),
        )
      }
    }
    for (const [one, other] of [
      [old, current],
      [current, old],
    ]) {
      await each(one, 'block', 600)
      await expectCount(6)
      await each(other, 'delete')
      await expectCount(0)
    }

    // Both releases announce these calls to each other.
    const stalled = third.run(() => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500)
    })
    await each(old, 'penalty', 1)
    await each(current, 'penalty', 1)
    await stalled
    await expectCount(2)
    expect(await Promise.all(all.map((member) => member.run((c) => c.stats().malformed)))).toEqual([
      0, 0, 0,
    ])

    // Each release gives the other what it has seen of the keys that a crashed process counted.
    await third.kill()
    await eventually('the failure', async () => {
      for (const member of [old, current]) expect(await member.run((c) => c.members.length)).toBe(2)
    })
    await expectCount(2, [old, current])
  },
)
