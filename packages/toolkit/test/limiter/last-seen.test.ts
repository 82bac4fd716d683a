// @module-tag simulation
import { describe, expect, it, onTestFinished } from 'vitest'
import { variants } from '../../../../test/support/variants.ts'
import { ExpressStore } from '../../src/adapters/rate-limit.ts'
import { RateLimiterHearsay } from '../../src/adapters/rate-limiter-flexible.ts'
import { Limiters } from '../../src/limiter/limiters.ts'
import { LastSeen } from '../../src/limiter/seen/last-seen.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import { hosts, NEVER_EARLY } from './hosts.ts'

const LIMIT = 5
const HOUR_MS = 3_600_000
const range = (length: number) => Array.from({ length }, (_, index) => index)
const keys = range(12).map((index) => `client ${index}`)

/** Without `--all`, the longest tests take only `cluster.limiter`. */
const sampledHosts = variants(...Object.entries(hosts))

async function start(host, size = 3, machine = {}, options = {}) {
  const world = new Deployment(1, 0.5)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const join = async (own = {}) => {
    const process = await world.join({ ...options, ...own }, machine)
    return Object.assign(process, { limits: host(process.cluster, LIMIT, HOUR_MS) })
  }
  const all = []
  while (all.length < size) all.push(await join())
  await world.advance(500)
  const passed = keys.map(() => 0)
  /** Every client tries at each of these processes at once. Resolves with how many tries pass. */
  const tryAt = async (processes, times = 1) => {
    const attempt = async (process, index) => {
      const passes = await process.limits.passes(keys[index])
      passed[index] += Number(passes)
      return passes
    }
    const tries = processes.flatMap((process) =>
      range(times * keys.length).map((each) => attempt(process, each % keys.length)),
    )
    return (await world.during(Promise.all(tries))).filter(Boolean).length
  }
  const useUp = async (process) => {
    expect(await tryAt([process], LIMIT)).toBe(LIMIT * keys.length)
    await world.advance(100)
  }
  return { world, all, join, passed, tryAt, useUp }
}

it('a process reserves at most its own share of a rate limit for its unanswered take() calls, even if they span several batches', async () => {
  const { all } = await start(hosts['cluster.limiter'], 1)
  const { clock, memory } = all[0].node
  const seen = new LastSeen(clock, memory.shares.limiters)
  const take = { key: 'a', operation: 'add', cost: 1, limit: 6, windowMs: HOUR_MS }
  const first = seen.hold([take], 3)
  expect(seen.hold([take, take], 3).takes).toHaveLength(1)
  expect(seen.hold([take], 3).takes).toEqual([])
  first.release()
  expect(seen.hold([take, take], 3).takes).toHaveLength(1)
})

describe.each(sampledHosts)(
  'a rate limit that is enforced through %s, where each key is counted by one process (its owner),',
  (name, host) => {
    /** Longer than a take waits. */
    const stallMs = name.includes('nest') ? 700 : 120

    it('allows less than twice the limit, however often the processes stall', async () => {
      const { world, all, passed, tryAt } = await start(host)
      for (const round of range(15)) {
        const stalled = all[round % 3]
        stalled.block(stallMs)
        for (const other of all) if (other !== stalled) void tryAt([other])
        await world.advance(stallMs + 30)
        await tryAt([all[(round + 1) % 3]])
      }
      expect(Math.min(...passed)).toBeGreaterThanOrEqual(NEVER_EARLY.includes(name) ? LIMIT : 1)
      expect(Math.max(...passed)).toBeLessThan(2 * LIMIT)
    })

    it("allows exactly the limit in total when a burst reaches several processes while the key's owner is stalled", async () => {
      const { world, all, passed, tryAt } = await start(host, 7)
      all[0].block(stallMs)
      all[1].block(stallMs)
      await tryAt(all.slice(2), LIMIT)
      await world.advance(stallMs)
      await tryAt(all)
      expect(new Set(passed)).toEqual(new Set([LIMIT]))
    })

    it("refuses a client that has used up its limit in another process, while the key's owner is stalled", async () => {
      const { world, all, tryAt, useUp } = await start(host)
      await useUp(all[0])
      for (const process of all) {
        for (const other of all) if (other !== process) other.block(stallMs)
        expect(await tryAt([process])).toBe(0)
        await world.advance(stallMs)
      }
    })

    it("refuses a client that used up its limit before this process joined, while the key's owner is stalled", async () => {
      const { world, all, join, tryAt, useUp } = await start(host)
      await useUp(all[0])
      const newcomer = await join()
      await world.advance(100)
      for (const other of all) other.block(stallMs)
      expect(await tryAt([newcomer])).toBe(0)
    })

    it('keeps refusing a client through two crashes, a deploy and another crash', async () => {
      const { world, all, join, tryAt, useUp } = await start(host)
      await useUp(all[0])
      all[0].crash()
      await world.advance(1_000)
      all[1].powerOff()
      await world.advance(30_000)
      const fresh = [await join(), await join()]
      await world.during(all[2].stop())
      fresh[0].crash()
      for (const _ of range(4)) {
        expect(await tryAt([fresh[1]])).toBe(0)
        await world.advance(150)
      }
    })

    it("keeps refusing a client while the key's owner is considered failed, and after the owner returns", async () => {
      const { world, all, tryAt, useUp } = await start(host)
      await useUp(all[0])
      const heal = world.partition([all[0]], all.slice(1))
      await world.advance(20_000)
      expect(all[1].cluster.members).toHaveLength(2)
      expect(await tryAt(all)).toBe(0)
      heal()
      await world.advance(20_000)
      expect(await tryAt(all)).toBe(0)
    })

    it("keeps refusing a client when a new process takes over the client's key and then crashes", async () => {
      const { world, all, join, tryAt, useUp } = await start(host, 1)
      await useUp(all[0])
      const newcomer = await join()
      await world.advance(2_000)
      newcomer.crash()
      await world.advance(10_000)
      expect(await tryAt(all)).toBe(0)
    })

    it("continues from the last count that other processes saw after the key's owner crashes", async () => {
      const { world, all, tryAt } = await start(host)
      await tryAt([all[1]], 3)
      all[0].crash()
      await world.advance(10_000)
      expect(await tryAt([all[2]], LIMIT)).toBe(2 * keys.length)
    })

    it("does not restore a count that was reset, even if the key's owner stalls or crashes", async () => {
      const { world, all, tryAt, useUp } = await start(host)
      await useUp(all[1])
      await tryAt(all)
      await world.during(Promise.all(keys.map((key) => all[2].limits.reset(key))))
      await world.advance(100)
      all[0].block(stallMs)
      expect(await tryAt([all[1]])).toBe(keys.length)
      await world.advance(stallMs)
      all[0].crash()
      await world.advance(10_000)
      expect(await tryAt([all[2]], LIMIT)).toBe((LIMIT - 1) * keys.length)
    })

    it("admits a client again after a reset, even if the key's owner crashes right afterwards", async () => {
      const { world, all, tryAt, useUp } = await start(host)
      await useUp(all[1])
      await world.during(Promise.all(keys.map((key) => all[2].limits.reset(key))))
      all[0].crash()
      await world.advance(10_000)
      expect(await tryAt([all[1]], LIMIT)).toBe(LIMIT * keys.length)
    })

    it("counts a request only once, even if the key's stalled owner reads it after the key has moved to another process", async () => {
      const { world, all, passed, tryAt } = await start(host)
      all[0].block(15_000)
      await tryAt([all[1]])
      await world.advance(25_000)
      await tryAt([all[2]], LIMIT)
      expect(new Set(passed)).toEqual(new Set([LIMIT]))
    })
  },
)

describe.each(variants(...NEVER_EARLY))(
  'with %s, after the process that owns a key stalled near the end of a rate limit window,',
  (name) => {
    const inNextWindow = async () => {
      const started = await start((cluster) => hosts[name](cluster, LIMIT, 10_000))
      const { world, all, tryAt } = started
      await tryAt([all[0]])
      await world.advance(8_000)
      all[0].block(120)
      await tryAt([all[1]], 3)
      await world.advance(3_000)
      return started
    }

    it.each([
      ['counted requests locally', 1],
      ['only heard of those requests', 2],
    ])(
      'the next window allows the full limit even if that process stalls again (checked in a process that %s)',
      async (_, index) => {
        const { all, tryAt } = await inNextWindow()
        all[0].block(120)
        expect(await tryAt([all[index]], LIMIT + 1)).toBe(LIMIT * keys.length)
      },
    )

    it('the next window allows the full limit after a deploy', async () => {
      const { world, all, tryAt } = await inNextWindow()
      await world.during(all[0].stop())
      expect(await tryAt([all[2]], LIMIT + 1)).toBe(LIMIT * keys.length)
    })
  },
)

it.each(['set', 'extend'])(
  'correcting the estimated end of a rate limit window has no effect if a later %s operation has already set the end',
  async (operation) => {
    const { all } = await start(hosts['cluster.limiter'], 1)
    const { clock, memory } = all[0].node
    const seen = new LastSeen(clock, memory.shares.limiters)
    const take = { key: 'a', operation: 'add', cost: 1, limit: 6, windowMs: 1_000 }
    seen.countAlone(take, 3)
    seen.countAlone({ ...take, operation, windowMs: HOUR_MS }, 3)
    seen.correctGuess('a', 500)
    expect(seen.talliesFor('a')[0].resetAfterMs).toBeCloseTo(HOUR_MS)
  },
)

it('when take() calls do not reach the process that owns the rate limit key, the calling process reports them to the owner later', async () => {
  const { world, all, passed, tryAt } = await start(hosts['express-rate-limit'], 2)
  const { links } = all[1].node
  const { request, canReach } = links
  links.canReach = () => false
  links.request = (_, { settle }) => {
    settle({ outcome: 'unsent' })
    return () => true
  }
  await tryAt([all[1]], 3)
  Object.assign(links, { request, canReach })
  await world.advance(2_000)
  await tryAt([all[0]], LIMIT)
  expect(new Set(passed)).toEqual(new Set([LIMIT]))
})

it("refunded requests never count against a client's rate limit, however often the process that owns the key stalls", async () => {
  const open = (cluster) => new ExpressStore('refunds', { cluster })
  const { world, all } = await start(open)
  const each = (call) => world.during(Promise.all(keys.map(call)))
  for (const round of range(12)) {
    const store = all[1 + (round % 2)].limits
    all[0].block(120)
    const hits = await each((key) => store.increment(key))
    expect(new Set(hits.map(({ totalHits }) => totalHits))).toEqual(new Set([1]))
    await world.advance(100)
    await each((key) => store.decrement(key))
    await world.advance(100)
  }
})

describe('rate limiters in a process with a small heap', () => {
  const machine = { heapBytes: 8 * 2 ** 20 }
  const flexible = (cluster) => new RateLimiterHearsay({ cluster, points: LIMIT, duration: 900 })

  it('do not let deleted keys evict live counts, and leave deleted keys out of the statistics', async () => {
    const { world, all } = await start(flexible, 1, machine)
    const [{ limits, cluster, warnings }] = all
    for (const key of keys) await world.during(limits.penalty(key, LIMIT))
    for (const user of range(6_000)) {
      await limits.consume(user)
      await (user % 2 === 0 ? limits.delete(user) : limits.set(user, 1, 0.001))
      if (user % 500 === 499) await world.advance(1_000)
    }
    for (const key of keys) expect((await limits.get(key)).consumedPoints).toBe(LIMIT)
    expect(cluster.stats().limiters).toMatchObject({ keys: keys.length, evicted: 0 })
    expect([warnings, cluster.health().reasons]).toEqual([[], []])
  })

  it("keep their cached copies of other processes' counts during a flood of new keys", async () => {
    const { world, all, tryAt } = await start(hosts['express-rate-limit'], 2, machine)
    await tryAt([all[1]], 3)
    await world.during(Promise.all(range(3_000).map((user) => all[1].limits.passes(user))))
    all[0].crash()
    await world.advance(10_000)
    expect(await tryAt([all[1]], LIMIT)).toBe(2 * keys.length)
  })

  it('keep refusing a client that has used up its limit, even when a flood of new keys arrives', async () => {
    const { world, all, tryAt, useUp } = await start(hosts['express-rate-limit'], 2, machine)
    await useUp(all[1])
    await world.during(Promise.all(range(3_000).map((user) => all[1].limits.passes(user))))
    const { limiters, memory } = all[1].cluster.stats()
    const { bytes, maxBytes, refused } = memory.shares.limiters
    expect(bytes - 400 * limiters.keys).toBeLessThanOrEqual(maxBytes / 8)
    expect(refused).toBe(0)
    all[0].crash()
    await world.advance(10_000)
    expect(await tryAt([all[1]])).toBe(0)
  })
})

describe.each(sampledHosts)('a rate limit that is enforced through %s', (name, host) => {
  it.each(['block', 'pause'])(
    'keeps refusing a client when the process that owns its key restarts under the same name while the calling process is stalled (%s)',
    async (stall) => {
      const { world, all, join, tryAt, useUp } = await start(host, 2)
      await useUp(all[1])
      const tries = new Promise((resolve) => {
        all[1].node.clock.after(1, () => {
          resolve(Promise.all(keys.map((key) => all[1].limits.passes(key))))
        })
      })
      all[1][stall](3_000)
      await world.advance(10)
      all[0].crash()
      await world.advance(500)
      await join({ name: all[0].name })
      expect(await world.during(tries)).not.toContain(true)
      await world.advance(5_000)
      expect(await tryAt([all[1]])).toBe(0)
    },
  )

  it('is still shared when fewer processes than `minimum` are present', async () => {
    const { all, passed, tryAt } = await start(host, 2, {}, { minimum: 3 })
    for (const round of range(2 * LIMIT)) await tryAt([all[round % 2]])
    expect(Math.max(...passed)).toBeLessThanOrEqual(LIMIT)
    expect(Math.min(...passed)).toBeGreaterThanOrEqual(NEVER_EARLY.includes(name) ? LIMIT : 1)
  })
})

it("the cache of rate limit counts ranks its sources: first an answer from the process that owns the key, then its own earlier count, then peers' unanswered calls", async () => {
  const { all } = await start(hosts['cluster.limiter'], 1)
  const { clock, memory } = all[0].node
  const seen = new LastSeen(clock, memory.shares.limiters)
  const own = { count: LIMIT, resetAfterMs: HOUR_MS, isBlocked: false, isUsedUp: true }
  seen.addLate({ key: 'a', operation: 'add', cost: 1, limit: LIMIT, windowMs: HOUR_MS }, 'owner')
  seen.keepOwn('a', own, undefined)
  expect(seen.talliesFor('a')[0].count).toBe(LIMIT)
  seen.answered(clock.now(), 'a', { ...own, count: 1, isUsedUp: false }, 'owner')
  seen.keepOwn('a', own, undefined)
  expect(seen.talliesFor('a')[0].count).toBe(1)
})

it('a rate limit reset is not undone by a count that a leaving process has yet to hand over', async () => {
  const { world, all, tryAt, useUp } = await start(hosts['rate-limiter-flexible'])
  await useUp(all[0])
  all[1].block(1_500)
  void all[0].cluster.leave()
  await world.advance(20)
  await world.during(Promise.all(keys.map((key) => all[2].limits.reset(key))))
  await tryAt([all[2]])
  expect(await tryAt([all[0]])).toBe(keys.length)
})

it('while a limiter has not received the state of the process that owns a key, it refuses the key only if its limit is used up', async () => {
  const { world, all, useUp } = await start(hosts['cluster.limiter'], 2)
  await useUp(all[1])
  all[1].node.use(Limiters).counts.entries.sweep(Number.POSITIVE_INFINITY, keys.length)
  const { state, view } = all[0].node
  const instanceOf = state.instanceOf.bind(state)
  view.relay(all[1].name, view.statusOf(all[1].name))
  state.instanceOf = (name) => (name === all[1].name ? undefined : instanceOf(name))
  const fresh = range(12 * LIMIT).map((index) => `fresh ${index % 12}`)
  const tries = [...keys, ...fresh].map((key) => all[0].limits.passes(key))
  const expected = [...keys.map(() => false), ...fresh.map(() => true)]
  expect(await world.during(Promise.all(tries))).toEqual(expected)
})

describe('a rate limit key that was blocked while the process that owns it was stalled', () => {
  const flexible = (cluster) => new RateLimiterHearsay({ cluster, points: LIMIT, duration: 900 })
  const begin = async (afterMs) => {
    const { world, all } = await start(flexible)
    await world.advance(afterMs)
    const each = (call) => world.during(Promise.all(keys.map(call)))
    const countsInStall = async () => {
      all[0].block(120)
      const results = await each((key) => all[1].limits.consume(key).catch((refusal) => refusal))
      return new Set(results.map(({ consumedPoints }) => consumedPoints))
    }
    return { world, all, each, countsInStall }
  }
  // The block waits for a handover, which runs once a second.
  const cases = [1, 2].flatMap((index) => [0, 500].map((afterMs) => [index, afterMs]))

  it.each(cases)(
    'is unblocked by a later reset in process %i (after %i ms)',
    async (index, afterMs) => {
      const { world, all, each, countsInStall } = await begin(afterMs)
      all[0].block(120)
      await each((key) => all[1].limits.block(key, 900))
      await world.advance(100)
      await each((key) => all[index].limits.delete(key))
      await world.advance(100)
      expect(await countsInStall()).toEqual(new Set([1]))
    },
  )

  it.each(cases)(
    'is not unblocked by an earlier reset in process %i (after %i ms)',
    async (index, afterMs) => {
      const { world, all, each, countsInStall } = await begin(afterMs)
      all[0].block(150)
      const resumed = new Promise((resolve) => all[1].node.clock.after(155, resolve))
      await each((key) => all[index].limits.delete(key))
      await each((key) => all[1].limits.block(key, 900))
      // The owner stalls again within the pause between two notices.
      await world.during(resumed)
      expect(await countsInStall()).toEqual(new Set([LIMIT + 2]))
    },
  )
})

it.each(NEVER_EARLY)(
  "%s allows a client's last permitted request even if the answer from the process that owns the key is lost",
  async (name) => {
    const { world, all, tryAt } = await start(hosts[name], 2)
    await tryAt([all[1]], LIMIT - 1)
    const { links } = all[0].node
    const { peers } = all[0].node.use(Limiters)
    // As after a lost TCP segment, only what was written before the answer arrives in time.
    links.respond = ({ handler }) => {
      if (handler === peers.handlers.count) links.send = () => undefined
    }
    expect(await tryAt([all[1]])).toBe(keys.length)
    await world.advance(10)
    expect(await tryAt([all[1]])).toBe(0)
  },
)

// rate-limiter-flexible blocks such a key, which its owner then refuses by itself.
describe.each(['express-rate-limit', '@fastify/rate-limit'])(
  'with %s, when a client uses up its limit while the process that owns its key is stalled,',
  (name) => {
    const usedUp = async () => {
      const started = await start(hosts[name])
      const { world, all, tryAt } = started
      const { requests } = all[0].node
      const receive = requests.receive.bind(requests)
      // A process that resumes reads one socket after the other.
      requests.receive = (request) => {
        if (request.from !== all[2].name) receive(request)
      }
      all[0].block(250)
      const resumesSoon = new Promise((resolve) => all[1].node.clock.after(235, resolve))
      await tryAt([all[2]], LIMIT + 1)
      expect(await tryAt([all[1]])).toBe(0)
      await world.during(resumesSoon)
      return started
    }

    it('the client is still refused while that process works through its backlog', async () => {
      const { all, tryAt } = await usedUp()
      expect(await tryAt([all[1]], 2)).toBe(0)
    })

    it('the answers of that process are trusted again afterwards', async () => {
      const { all, tryAt } = await usedUp()
      await tryAt([all[1]])
      expect(await tryAt([all[1]])).toBeGreaterThan(0)
    })

    it('the client gets the full limit after a reset', async () => {
      const { world, all, tryAt } = await usedUp()
      await world.advance(100)
      await world.during(Promise.all(keys.map((key) => all[0].limits.reset(key))))
      await world.advance(30)
      expect(await tryAt([all[1]], LIMIT)).toBe(LIMIT * keys.length)
    })
  },
)
