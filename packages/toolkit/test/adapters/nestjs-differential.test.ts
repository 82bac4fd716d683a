// @module-tag slow
import { ThrottlerStorageService } from '@nestjs/throttler'
import * as fc from 'fast-check'
import { afterEach, expect, it, vi } from 'vitest'
import { slowIt } from '../../../../test/support/variants.ts'
import { HearsayThrottlerStorage } from '../../src/adapters/nestjs.ts'
import { createTestNetwork } from '../../src/testing.ts'
import { runs } from './runs.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

async function replicas(network, count) {
  const all = []
  while (all.length < count) {
    const cluster = await network.join()
    const storage = new HearsayThrottlerStorage({ cluster })
    await storage.onModuleInit()
    all.push({ cluster, storage })
  }
  await network.advance(100)
  return all
}

/** What the guard reads. It ignores the time of a block if there is none. */
const seen = (record) => ({
  ...record,
  timeToBlockExpire: record.isBlocked ? record.timeToBlockExpire : 0,
})

const step = fc.oneof(
  { weight: 12, arbitrary: fc.record({ at: fc.nat(2), key: fc.nat(2) }) },
  { weight: 4, arbitrary: fc.record({ waitMs: fc.constantFrom(1_000, 2_000, 5_000) }) },
  { weight: 1, arbitrary: fc.record({ replace: fc.nat(2) }) },
)

slowIt(
  "the throttler storage behaves like Nest's built-in storage while replicas are replaced",
  async () => {
    const rules = fc.record({
      limit: fc.integer({ min: 1, max: 4 }),
      blockMs: fc.constantFrom(0, 1_500, 4_500, 8_500),
    })
    const steps = fc.array(step, { minLength: 40, maxLength: 60 })
    let blocked = 0
    const property = fc.property(rules, steps, async ({ limit, blockMs }, steps) => {
      await using network = createTestNetwork({ latencyMs: 1 })
      const all = await replicas(network, 3)
      const builtIn = new ThrottlerStorageService()
      // Steps begin at whole seconds and times end between them, so the network's delay decides nothing.
      const [epoch, start] = [Date.now(), network.now]
      let second = 0
      vi.spyOn(Date, 'now').mockImplementation(() => epoch + second * 1_000)
      for (const each of steps) {
        if ('key' in each) {
          const hit = [`key ${each.key}`, 4_500, limit, blockMs, 'default'] as const
          const record = await all[each.at].storage.increment(...hit)
          expect(record).toEqual(seen(await builtIn.increment(...hit)))
          blocked += Number(record.isBlocked)
          continue
        }
        if ('replace' in each) {
          const [old] = all.splice(each.replace, 1, ...(await replicas(network, 1)))
          await old.cluster.leave()
        }
        const elapsedMs = network.now - start
        second = Math.ceil(elapsedMs / 1_000) + (each.waitMs ?? 1_000) / 1_000 - 1
        await network.advance(second * 1_000 - elapsedMs)
      }
      builtIn.onApplicationShutdown()
      vi.restoreAllMocks()
    })
    await fc.assert(property, { ...runs(3), seed: 1, endOnFailure: true })
    expect(blocked).toBeGreaterThan(5)
  },
  300_000,
)

it("the NestJS throttler keeps a client blocked while a rolling deploy under load moves the client's hit count between processes", async () => {
  await using network = createTestNetwork({ latencyMs: 5 })
  const [stays, ...others] = await replicas(network, 3)
  const keys = Array.from({ length: 20 }, (_, index) => `key ${index}`)
  let allowed = 0
  const hitAll = async () => {
    const records = await Promise.all(
      keys.map((key) => stays.storage.increment(key, 600_000, 2, 600_000, 'default')),
    )
    allowed += records.filter(({ isBlocked }) => !isBlocked).length
  }
  for (let round = 0; round < 3; round++) await hitAll()
  let isDeploying = true
  const load = (async () => {
    while (isDeploying) await hitAll()
  })()
  for (const { cluster } of others) {
    await replicas(network, 1)
    await cluster.leave()
  }
  isDeploying = false
  await load
  expect(allowed).toBe(40)
})

it("the NestJS throttler falls back to a per-process share of the limit when the process that counts a key's hits does not answer", async () => {
  await using network = createTestNetwork()
  const [a, b] = await replicas(network, 2)
  const keys = Array.from({ length: 20 }, (_, index) => `key ${index}`)
  network.pause(b.cluster, 60_000)
  const allowed = await Promise.all(
    keys.map(async (key) => {
      const hits = Array.from({ length: 10 }, () =>
        a.storage.increment(key, 60_000, 8, 60_000, 'default'),
      )
      return (await Promise.all(hits)).filter(({ isBlocked }) => !isBlocked).length
    }),
  )
  expect(new Set(allowed)).toEqual(new Set([4, 8]))
})

it('the throttler accepts a numeric string as its limit, and rejects a limit that is not a number', async () => {
  await using network = createTestNetwork()
  const [{ storage }] = await replicas(network, 1)
  expect(await storage.increment('k', 1_000, '1', 1_000, 'default')).toMatchObject({ totalHits: 1 })
  await expect(storage.increment('k', 1_000, undefined, 1_000, 'default')).rejects.toThrow(
    'The limit of a throttler must be a number, not: undefined',
  )
})
