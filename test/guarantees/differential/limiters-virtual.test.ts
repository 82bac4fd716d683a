// @module-tag simulation
// The programs of limiters.slow.suite.ts in virtual time, on hosts whose clocks are hours apart. A single
// process stands in for Redis: that suite shows that it gives the same answers.
import { afterAll, expect, it } from 'vitest'
import { ExpressStore } from '../../../packages/toolkit/src/adapters/rate-limit.ts'
import { RateLimiterHearsay } from '../../../packages/toolkit/src/adapters/rate-limiter-flexible.ts'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import { express, flexible } from './limiter-hosts.mjs'
import { CALLS, expectBounds, expectSameAfterStall, programs } from './limiter-programs.ts'

const SEEDS = Number(process.env['SEEDS'] ?? 4)
const seeds = Array.from({ length: SEEDS }, (_, index) => Number(process.env['SEED'] ?? 1) + index)
const ADAPTERS = ['express-rate-limit', 'rate-limiter-flexible']

const adaptersOf = async ({ cluster }) => ({
  'express-rate-limit': await express(new ExpressStore('api', { cluster })),
  'rate-limiter-flexible': flexible(RateLimiterHearsay, { cluster }),
})

async function start(world, seed: number) {
  const original = await adaptersOf(await world.join({ app: 'original' }))
  const replicas = []
  for (let index = 0; index < 3; index++) {
    const wallOffsetMs = 3_600_000 * (((seed + index * (1 + (seed % 2))) % 3) - 1)
    const process = await world.join({}, { wallOffsetMs })
    const ours = await adaptersOf(process)
    const sleep = (ms) => new Promise((resolve) => process.node.clock.after(ms, resolve))
    const both = async (adapter, call, key) => {
      const onRedis = await original[adapter][call](key)
      // The way to Redis and back, in which a replica reads its other sockets.
      await sleep(1)
      await sleep(1)
      const startedAt = world.now
      const onHearsay = await ours[adapter][call](key)
      return { onRedis, onHearsay, isLate: world.now - startedAt >= 49 }
    }
    const call = (name, ...args) => (name === 'both' ? both(...args) : sleep(30))
    replicas.push({ call, process })
  }
  await world.advance(500)
  return replicas
}

let late = 0
afterAll(() => expect(late, 'late answers').toBeGreaterThan(0))

/** Runs a program for each adapter and client. */
async function expectAll(world, replicas, expectation, programsOf) {
  const drawn = await Promise.all(ADAPTERS.map((adapter) => programsOf(CALLS[adapter])))
  const runs = ADAPTERS.flatMap((adapter, index) =>
    drawn[index].map((steps, client) => expectation(replicas, adapter, steps, client)),
  )
  late += Math.max(...(await world.during(Promise.all(runs))))
}

function keepStalling(world, replicas, seed: number) {
  replicas.forEach(({ process }, index) => {
    const stall = (round: number) => {
      const ms = round % 4 === 0 ? 650 : 120
      process.block(ms)
      world.after(ms + 200 + 70 * index + ((seed * round) % 41), () => stall(round + 1))
    }
    stall(index + seed)
  })
}

it.each(seeds)(
  'a limiter ends with the same count as on Redis when one replica stalls during the calls (seed %i)',
  async (seed) => {
    await using world = new Deployment(seed, 0.5)
    const replicas = await start(world, seed)
    // It begins and ends at any point of the programs.
    world.after(3 * (seed % 5), () => replicas[0].process.block(100 + ((seed * 97) % 800)))
    await expectAll(world, replicas, expectSameAfterStall, (calls) => programs(calls, 10, seed))
  },
)

it.each(seeds)(
  'a limiter ends with the same count as on Redis when every replica stalls during the calls (seed %i)',
  async (seed) => {
    await using world = new Deployment(seed, 0.5)
    const replicas = await start(world, seed)
    keepStalling(world, replicas, seed)
    await expectAll(world, replicas, expectSameAfterStall, (calls) => programs(calls, 10, seed))
  },
)

it.each(seeds)(
  'limiters stay within their documented bounds while replicas stall (seed %i)',
  async (seed) => {
    await using world = new Deployment(seed, 0.5)
    const replicas = await start(world, seed)
    keepStalling(world, replicas, seed)
    const withoutSet = (calls) =>
      programs(
        calls.filter((call) => call !== 'set'),
        20,
        seed,
      )
    await expectAll(world, replicas, expectBounds, withoutSet)
  },
)
