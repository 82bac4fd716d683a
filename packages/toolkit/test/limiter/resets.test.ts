// @module-tag simulation
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { variants } from '../../../../test/support/variants.ts'
import { RateLimiterHearsay } from '../../src/adapters/rate-limiter-flexible.ts'
import { Counts } from '../../src/limiter/counts.ts'
import { Limiters } from '../../src/limiter/limiters.ts'
import { Deployment } from '../../src/testing/deployment.ts'
import { nodeParts } from '../support/node-parts.ts'
import { hosts } from './hosts.ts'

const LIMIT = 5
const HOUR_MS = 3_600_000
const keys = Array.from({ length: 12 }, (_, index) => `client ${index}`)

/** @param hours how far the wall clock of each process is ahead */
async function start(open, hours = [0, 0, 0], prepare = (_process) => undefined) {
  const world = new Deployment(1, 0.5)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const all = []
  for (const ahead of hours) {
    const process = await world.join({}, { wallOffsetMs: ahead * HOUR_MS })
    prepare(process)
    all.push(Object.assign(process, { limits: open(process.cluster, LIMIT, HOUR_MS) }))
  }
  await world.advance(500)
  /** The distinct results of a call for every client. */
  const each = async (call) => [...new Set(await world.during(Promise.all(keys.map(call))))]
  return { world, all, each }
}

const flexible = (cluster) => new RateLimiterHearsay({ cluster, points: LIMIT, duration: 3_600 })
const countAt = (process) => async (key) => (await process.limits.get(key))?.consumedPoints ?? 0
const calls = {
  block: (limits, key) => limits.block(key, 3_600),
  delete: (limits, key) => limits.delete(key),
  async 'five requests'(limits, key) {
    for (let left = LIMIT; left > 0; left--) await limits.consume(key)
  },
}
const ORDERS = [
  ['block', 'delete', 0],
  ['delete', 'block', LIMIT + 1],
  ['delete', 'five requests', LIMIT],
  ['five requests', 'delete', 0],
]
const CLOCKS = variants([0, 2, -2], [0, 0, 0], [0, -2, 2], [2, 0, 0])

describe.each(CLOCKS)(
  'rate limiters in three processes whose wall clocks are %i, %i and %i hours ahead',
  (...hours) => {
    describe.each(['resumes', 'crashes'])(
      'when the process that owns the key stalls and then %s',
      (end) => {
        it.each(ORDERS)(
          'apply the calls "%s" and "%s" in the order in which they were made',
          async (first, second, count) => {
            const { world, all, each } = await start(flexible, hours)
            const [owner, b, c] = all
            owner.block(900)
            await each(async (key) => {
              // The owner will read this link first.
              await c.limits.get(key)
              await calls[first](b.limits, key)
              await calls[second](c.limits, key)
            })
            if (end === 'crashes') owner.crash()
            await world.advance(10_000)
            expect(await each(countAt(c))).toEqual([count])
          },
        )
      },
    )

    it('keep the requests that were counted locally after a reset, if the process that owns the key then crashes', async () => {
      const { world, all, each } = await start(flexible, hours)
      await each((key) => all[0].limits.delete(key))
      all[0].block(900)
      await each((key) => calls['five requests'](all[1].limits, key))
      all[0].crash()
      await world.advance(10_000)
      expect(await each(countAt(all[2]))).toEqual([LIMIT])
    })

    it.each(ORDERS)(
      'retry a call whose logical timestamp is too low, so that the calls "%s" and "%s" are applied in the order in which they were made',
      async (first, second, count) => {
        // Without notices, a process hears the others' numbers only from answers.
        const { all, each } = await start(flexible, hours, ({ node }) => {
          node.use(Limiters).peers.send = () => undefined
        })
        await each((key) => calls[first](all[1].limits, key))
        await each((key) => calls[second](all[2].limits, key))
        expect(await each(countAt(all[0]))).toEqual([count])
      },
    )
  },
)

describe.each(variants('cluster.limiter', 'express-rate-limit', 'rate-limiter-flexible'))(
  'a rate limit that is enforced through %s',
  (name) => {
    const passing = async (process, key) => {
      let passed = 0
      for (let left = LIMIT + 1; left > 0; left--)
        passed += Number(await process.limits.passes(key))
      return passed
    }

    it('counts only the requests that follow a reset, even if the reset and all requests were queued while the process that owns the key was stalled', async () => {
      const { world, all, each } = await start(hosts[name])
      const [owner, b, c] = all
      owner.block(1_800)
      await each(async (key) => {
        await passing(c, key)
        await b.limits.reset(key)
        expect(await c.limits.passes(key)).toBe(true)
      })
      await world.advance(5_000)
      expect(await each((key) => passing(b, key))).toEqual([LIMIT - 1])
    })

    it.each([3_000, 30_000])(
      'admits a client again after a reset, even in a process that was cut off (for %i ms) when the reset happened',
      async (cutMs) => {
        const { world, all, each } = await start(hosts[name])
        const [, b, c] = all
        expect(await each((key) => passing(c, key))).toEqual([LIMIT])
        const heal = world.partition([c])
        await world.advance(cutMs - 1_500)
        await each((key) => b.limits.reset(key))
        await world.advance(1_500)
        heal()
        await world.advance(40_000)
        expect(await each((key) => passing(c, key))).toEqual([LIMIT])
      },
    )

    it('keeps a reset that a process made while it was cut off, although the others then moved the old count to a new owner', async () => {
      const { world, all, each } = await start(hosts[name])
      const [away, b] = all
      expect(await each((key) => passing(b, key))).toEqual([LIMIT])
      await world.advance(500)
      const heal = world.partition([away])
      await each((key) => away.limits.reset(key))
      await world.advance(12_000)
      heal()
      await world.advance(15_000)
      expect(await each((key) => passing(b, key))).toEqual([LIMIT])
    })
  },
)

it("a rate limit reset is applied only once, even if both the process that requested it and the key's owner crash", async () => {
  const { world, all, each } = await start(flexible, [0, 0, 0, 0])
  const [owner, b, c, d] = all
  owner.block(2_000)
  await each((key) => b.limits.delete(key))
  await world.advance(1_500)
  owner.crash()
  b.crash()
  await world.advance(10_000)
  await each((key) => calls['five requests'](c.limits, key))
  expect(await each(countAt(d))).toEqual([LIMIT])
})

it('a process that missed a rate limit reset admits the client as soon as `peek` reports it as allowed', async () => {
  const open = (cluster) => cluster.limiter('logins', { limit: 1, windowMs: HOUR_MS })
  const { all, each } = await start(open)
  const take = async (key) => (await all[2].limits.take(key)).allowed
  expect([await each(take), await each(take)]).toEqual([[true], [false]])
  await each((key) => all[1].limits.resetHere(key))
  expect(await each(async (key) => (await all[2].limits.peek(key)).allowed)).toEqual([true])
  expect(await each(take)).toEqual([true])
})

it('a process admits a client whose key was reset while the others had declared that process failed, even if its links stayed open', async () => {
  const open = (cluster) => cluster.limiter('logins', { limit: 1, windowMs: HOUR_MS })
  const { world, all, each } = await start(open)
  const [, b, away] = all
  const take = async (key) => (await away.limits.take(key)).allowed
  // For 10 s after a link has opened, a process rechecks its refusals anyway.
  await world.advance(12_000)
  expect([await each(take), await each(take)]).toEqual([[true], [false]])
  const restartProxy = away.stopGossipProxy()
  await world.during(new Promise((resolve) => b.cluster.on('fail', resolve)))
  await each((key) => b.limits.reset(key))
  restartProxy()
  await world.advance(15_000)
  expect(await each(take)).toEqual([true])
})

it('a process that knows of no rate limit reset sends a new process no notice about resets', async () => {
  const { world, all, each } = await start(hosts['cluster.limiter'])
  await each((key) => all[0].limits.passes(key))
  const transfer = vi.spyOn(all[0].node.requests, 'transfer')
  await world.join()
  const toNewcomer = transfer.mock.calls.map(([, handler]) => handler)
  expect(toNewcomer.filter((handler) => handler.includes('lift'))).toEqual([])
})

it('a process keeps refusing a rate limit key even after it learns that the process that owns the key has evicted the count', async () => {
  const open = (cluster) => cluster.limiter('logins', { limit: 1, windowMs: HOUR_MS })
  const { world, all, each } = await start(open)
  const take = async (key) => (await all[2].limits.take(key)).allowed
  await each((key) => all[1].limits.reset(key))
  expect([await each(take), await each(take)]).toEqual([[true], [false]])
  await world.join()
  await world.advance(3_000)
  for (const { node } of world.processes) {
    const { entries } = node.use(Limiters).counts
    for (const key of [...entries.keys()]) entries.delete(key)
  }
  expect(await each(take)).toEqual([false])
  await each((key) => all[2].limits.peek(key))
  expect(await each(take)).toEqual([false])
})

it.each(
  variants(
    ['block', 'before', ['five requests'], LIMIT + 1],
    ['block', 'before', [], LIMIT + 1],
    ['five requests', 'after', [], LIMIT],
  ),
)(
  'a process that reconnects with an old rate limit reset does not overwrite a newer count (count set by %s, %s the process that owns the key crashed; calls after the reset: %j)',
  async (call, when, inStall, count) => {
    const { world, all } = await start(flexible, [0, 0, 0, 0])
    const [owner, b, c, away] = all
    const { peers } = owner.node.use(Limiters)
    const owned = Array.from({ length: 40 }, (_, index) => `client ${index}`).filter(
      (key) => peers.otherOwner(`hearsay:rate-limit:flexible\nrlflx:${key}`) === undefined,
    )
    const each = (run) => world.during(Promise.all(owned.map(run)))
    owner.block(900)
    await each((key) => b.limits.delete(key))
    for (const name of inStall) await each((key) => calls[name](b.limits, key))
    const heal = world.partition([away])
    await world.advance(3_000)
    if (when === 'before') await each((key) => calls[call](c.limits, key))
    await world.advance(200)
    owner.crash()
    await world.advance(30_000)
    if (when === 'after') await each((key) => calls[call](c.limits, key))
    await world.advance(30_000)
    heal()
    await world.advance(60_000)
    expect(new Set(await each(countAt(c)))).toEqual(new Set([count]))
  },
)

it('when the process that owns a rate limit key reconnects, its old reset does not erase the requests that were counted while it was cut off', async () => {
  const { world, all, each } = await start(flexible, [0, 0, 0, 0])
  const [away, b, c] = all
  await each((key) => b.limits.delete(key))
  const heal = world.partition([away])
  await world.advance(30_000)
  await each((key) => calls['five requests'](c.limits, key))
  await world.advance(1_000)
  heal()
  await world.advance(60_000)
  expect(await each(countAt(c))).toEqual([LIMIT])
})

it("blocking a rate limit key overrides an earlier reset, even if the blocking process's machine was suspended when the reset happened", async () => {
  const { world, all, each } = await start(flexible)
  const [owner, b, c] = all
  await each(countAt(b))
  c.suspend(120_000)
  await world.advance(110_000)
  await each((key) => b.limits.delete(key))
  await world.advance(50_000)
  owner.block(900)
  await each((key) => calls.block(c.limits, key))
  await world.advance(10_000)
  expect(await each(countAt(b))).toEqual([LIMIT + 1])
})

it('a process sends its peers no rate limit messages until a limiter is created', async () => {
  const senders = new Set()
  const { all } = await start(
    () => undefined,
    [0, 0],
    ({ name, node }) => {
      node.use(Limiters).peers.send = () => senders.add(name)
    },
  )
  expect(senders.size).toBe(0)
  all[0].cluster.limiter('logins', { limit: 1, windowMs: HOUR_MS })
  expect([...senders]).toEqual([all[0].name])
})

const SIZES = variants(3, 2)

describe.each(SIZES)('among %i processes, while the owner of a key is away for 12 s,', (size) => {
  /** Resets all keys, takes the first process away, and uses up their limits at the second. */
  async function usedUpDuring(outage, seconds = 0) {
    const { world, all, each } = await start(flexible, Array(size).fill(0))
    const [away, b] = all
    await each((key) => b.limits.delete(key))
    await world.advance(1_000 + 1_000 * seconds)
    const end = outage === 'cut' ? world.partition([away]) : () => undefined
    if (outage === 'pause') away.pause(12_000)
    await world.advance(10_000)
    await each((key) => calls['five requests'](b.limits, key))
    await world.advance(1_000)
    const comeBack = async () => {
      await world.advance(1_000)
      end()
    }
    return { world, all, each, comeBack }
  }

  it.each([['pause', 0], ...variants(['cut', 120], ['pause', 120], ['cut', 0])])(
    'a limit that is used up during the %s outlasts a reset from %i s before',
    async (...given) => {
      const { world, all, each, comeBack } = await usedUpDuring(...given)
      await comeBack()
      await world.advance(15_000)
      for (const process of all) expect(await each(countAt(process))).toEqual([LIMIT])
    },
  )

  it.each(['pause', 'cut'])(
    'a limit that is used up during the %s lasts, although all processes keep reading it',
    async (outage) => {
      const { world, all, each, comeBack } = await usedUpDuring(outage)
      await comeBack()
      for (let step = 0; step < 1_000; step++) {
        for (const { limits } of all) void limits.get(keys[step % keys.length])
        await world.advance(10)
      }
      for (const process of all) expect(await each(countAt(process))).toEqual([LIMIT])
    },
  )

  it('a later reset at the owner that is cut off still clears its keys', async () => {
    const { world, all, each, comeBack } = await usedUpDuring('cut')
    await each((key) => all[0].limits.delete(key))
    await comeBack()
    await world.advance(15_000)
    for (const process of all) expect(await each(countAt(process))).toEqual([0])
  })
})

describe("a count of 20 from a process that missed the owner's reset", () => {
  const key = 'logins\nclient'
  const clock = { now: () => 0, wallNow: () => 0 }
  const add = { key, operation: 'add', cost: 20, limit: Infinity, hostLimit: LIMIT, windowMs: 60 }
  const transfers = {
    'gets the copy of the owner'(owner, other) {
      other.merge(owner.copy(key))
      return other
    },
    'reports to the owner'(owner, other) {
      owner.restore(other.usedUpTally(key))
      return owner
    },
  }

  it.each([
    ['is below the limit', (counts) => counts.take({ ...add, hostLimit: 21 })],
    ['follows a reset that it knows', (counts) => counts.take({ ...add, operation: 'set' })],
    [
      'was handed to it, so that its age is unknown',
      (counts) => {
        counts.merge({ key, count: 20, resetAfterMs: 60, keepMs: 60, setAt: 0, version: 20 })
        counts.take(add)
      },
    ],
  ])('is not reported beside its copy if it %s', (_, count) => {
    const counts = new Counts(clock, nodeParts(clock).memory.shares.limiters)
    count(counts)
    expect(counts.usedUpTally(key)).toBeUndefined()
  })

  it.each([
    ['keeps the end of a ban', 6, 900],
    ['replaces the end of an open window', 1, 60],
  ])('%s when a third process reports all of it', (_, cost, resetAfterMs) => {
    const owner = new Counts(clock, nodeParts(clock).memory.shares.limiters)
    owner.take({ ...add, operation: 'set', cost, windowMs: 900, at: 1 })
    owner.restore({ key, count: 20, resetAfterMs: 60, isBlocked: false, isUsedUp: true, stamp: 2 })
    expect(owner.keyStateOf(key)).toMatchObject({ count: 20, resetAfterMs })
  })

  it('does not replace a higher count of the owner once it has been refunded', () => {
    const [owner, other] = [0, 1].map(
      () => new Counts(clock, nodeParts(clock).memory.shares.limiters),
    )
    owner.take({ ...add, operation: 'set', cost: 3, at: 1 })
    other.take({ ...add, at: 2 })
    other.take({ ...add, cost: -20, at: 3 })
    other.merge(owner.copy(key))
    expect(other.keyStateOf(key).count).toBe(3)
  })

  describe.each(Object.keys(transfers))('when that process %s,', (transfer) => {
    it.each([
      ['outlasts an earlier reset', { operation: 'delete', cost: 0, at: 1 }, 60],
      ['is cleared by a later reset', { operation: 'delete', cost: 0, at: 3 }, undefined],
      ['does not lengthen a ban', { operation: 'set', cost: 6, windowMs: 15, at: 1 }, 15],
      ['does not shorten a ban', { operation: 'set', cost: 6, windowMs: 900, at: 1 }, 900],
    ])('%s', (_, reset, refusedMs) => {
      const [owner, other] = [0, 1].map(
        () => new Counts(clock, nodeParts(clock).memory.shares.limiters),
      )
      owner.take({ ...add, ...reset })
      other.take({ ...add, at: 2 })
      expect(transfers[transfer](owner, other).keyStateOf(key)?.resetAfterMs).toBe(refusedMs)
    })
  })
})
