import { describe, expect, it, vi } from 'vitest'
import { variants } from '../../../../test/support/variants.ts'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'
import { anHour, deploy, deployWithCoordinator, untilAborted, winners } from './support.ts'

/** A step of 2.4 s takes 40% of this lease. With the default lease, it would be too easy. */
const shortLease = { leaseMs: 6_000 }

/** Works in synchronous steps with one turn of the event loop between them. Returns what ends it. */
function workInSteps(process: VirtualProcess, stepMs: number) {
  let isOver = false
  const work = async () => {
    while (!isOver) {
      await process.work(stepMs)
      await process.turn()
    }
  }
  void work()
  return () => {
    isOver = true
  }
}

it.each(variants(700, 0, 1_400, 2_100))(
  'a lock holder keeps a 12 s lease while its event loop repeatedly blocks for 4.8 s (first block after %i ms)',
  { tags: 'simulation' },
  async (delayMs) => {
    const { world, all } = await deploy(3, { leaseMs: 12_000 })
    const isAborted = await all[1].cluster.lock('batch', async ({ signal }) => {
      await world.advance(3_000 + delayMs)
      const stop = workInSteps(all[1], 4_800)
      await world.advance(30_000)
      stop()
      return signal.aborted
    })
    expect(isAborted).toBe(false)
  },
)

it.each(variants(0, 1))(
  "a lock holder keeps its lease when process %i leaves, although the holder's event loop repeatedly blocks for 2.4 s",
  { tags: 'simulation' },
  async (index) => {
    const { world, all } = await deploy(7, shortLease)
    const isAborted = await all[6].cluster.lock('batch', async ({ signal }) => {
      const stop = workInSteps(all[6], 2_400)
      await world.advance(3_000)
      await all[index].stop()
      await world.advance(10_000)
      stop()
      return signal.aborted
    })
    expect(isAborted).toBe(false)
  },
)

describe('a lock holder with a lease of one minute', () => {
  const options = { leaseMs: 60_000 }

  it.each(variants(0, 1))(
    'never holds the lock at the same time as the next holder, even if its event loop blocks for 25 s at a time (process %i of two)',
    { tags: 'simulation' },
    async (index) => {
      const { world, all } = await deploy(2, options)
      const holder = all[index]
      let intactAt = 0
      const holding = holder.cluster.lock('batch', async ({ signal }) => {
        while (!signal.aborted && world.now < 200_000) {
          intactAt = world.now
          await holder.work(25_000)
          await holder.turn()
        }
      })
      await world.advance(100)
      const next = all[1 - index].cluster.lock('batch', () => world.now)
      await holding.catch(() => undefined)
      expect(await next).toBeGreaterThan(intactAt)
    },
  )

  it.each(variants([2, 2], [1, 1], [2, 1], [3, 1], [3, 2]))(
    'keeps its lease while the event loops of all %i processes repeatedly block for 8 s, with `minimum: %i`',
    { tags: 'simulation' },
    async (count, minimum) => {
      const { world, all } = await deploy(0)
      all.push(...Array.from({ length: count }, () => world.start({ ...options, minimum })))
      await world.advance(10_000)
      const isAborted = await all.at(-1).cluster.lock('batch', async ({ signal }) => {
        const ends = all.map((each) => workInSteps(each, 8_000))
        await world.advance(150_000)
        for (const end of ends) end()
        return signal.aborted
      })
      expect(isAborted).toBe(false)
    },
  )
})

const PLACES = [[2, 1], ...variants([3, 0], [2, 0], [3, 2])]

describe.each(PLACES)('in a cluster of %i, process %i', (count, index) => {
  it.each([2_900, ...variants(8_000, 2_400, 4_000, 5_500)])(
    'can repeatedly block its event loop for %i ms without making another process lose a lease or wait 10 s',
    { tags: 'simulation' },
    async (stepMs) => {
      const { world, all } = await deploy(count)
      const [busy, idle] = [all[index], all[index === 1 ? 0 : 1]]
      idle.cluster.lock('own', untilAborted).catch(() => undefined)
      await world.advance(1_000)
      busy.cluster.lock('invoice', () => undefined).catch(() => undefined)
      await busy.turn()
      const end = workInSteps(busy, stepMs)
      await world.advance(100)
      const since = world.now
      await Promise.all([idle.cluster.lock('invoice', () => undefined), winners([idle], 'report')])
      expect(world.now - since).toBeLessThan(10_000)
      await world.advance(30_000)
      end()
      expect(idle.cluster.stats().locks).toMatchObject({ held: 1, lost: 0 })
    },
  )

  it('gets and keeps a lock while its event loop repeatedly blocks for 2.4 s', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(count, shortLease)
    const end = workInSteps(all[index], 2_400)
    await all[index].turn()
    const work = ({ signal }) => world.advance(20_000).then(() => signal.aborted)
    expect(await all[index].cluster.lock('batch', work, { timeoutMs: 20_000 })).toBe(false)
    end()
  })
})

describe.each(
  variants(
    { leaseMs: 6_000, stepMs: 2_400 },
    { leaseMs: 6_000, stepMs: 1_500 },
    { leaseMs: 8_000, stepMs: 3_200 },
    { leaseMs: 15_000, stepMs: 6_000 },
  ),
)('a lock holder whose event loop repeatedly blocks for $stepMs ms', ({ leaseMs, stepMs }) => {
  const options = { leaseMs, drainTimeoutMs: Math.max(25_000, 10_000 + 6 * stepMs) }
  const cases = ['a', 'z'].flatMap((prefix) =>
    variants(3, 2, 5).flatMap((count) =>
      [true, false].map((surges) => ({ prefix, count, surges })),
    ),
  )

  it.each(cases)(
    'keeps its lease while all other processes are replaced: %o',
    { tags: 'simulation' },
    async (given) => {
      const { world, all } = await deploy(given.count, options)
      const holder = all.pop()
      const isAborted = await holder.cluster.lock('batch', async ({ signal }) => {
        const stop = workInSteps(holder, stepMs)
        for (const [index, old] of all.entries()) {
          if (!given.surges) await old.stop()
          await world.join({ ...options, name: `${given.prefix}${index}` })
          if (given.surges) await old.stop()
        }
        await world.advance(3 * leaseMs)
        stop()
        return signal.aborted
      })
      expect(isAborted).toBe(false)
    },
  )
})

describe.each(['stop', 'exit'])('when one of two processes ends (by %s) and restarts,', (how) => {
  it.each(
    variants(
      { leaseMs: 12_000, stepMs: 4_800, index: 0 },
      { leaseMs: 12_000, stepMs: 4_800, index: 1 },
      { leaseMs: 20_000, stepMs: 8_000, index: 0 },
      { leaseMs: 20_000, stepMs: 8_000, index: 1 },
    ),
  )(
    'the other process keeps its lock although its event loop blocks repeatedly: %o',
    { tags: 'simulation' },
    async ({ leaseMs, stepMs, index }) => {
      const { world, all } = await deploy(2, { leaseMs })
      const [holder, other] = [all[index], all[1 - index]]
      const isAborted = await holder.cluster.lock('batch', async ({ signal }) => {
        await world.advance(1_000)
        const stop = workInSteps(holder, stepMs)
        await world.advance(300)
        await other[how]()
        await world.advance(1_500)
        world.start({ leaseMs, name: other.name }, { host: other.machine.host })
        await world.advance(3 * leaseMs)
        stop()
        return signal.aborted
      })
      expect(isAborted).toBe(false)
    },
  )
})

describe.each(['stop', 'exit', 'crash'])(
  'in a cluster of two, ending the idle process (by %s)',
  (how) => {
    it.each(
      variants(
        { leaseMs: 10_000, stepMs: 4_000, index: 0, afterMs: 9_600 },
        { leaseMs: 20_000, stepMs: 8_000, index: 0, afterMs: 19_200 },
        { leaseMs: 20_000, stepMs: 8_000, index: 1, afterMs: 44_000 },
      ),
    )(
      'does not make the busy process lose its lease, although its event loop blocks repeatedly: %o',
      { tags: 'simulation' },
      async ({ leaseMs, stepMs, index, afterMs }) => {
        const { world, all } = await deploy(2, { leaseMs })
        const isAborted = await all[index].cluster.lock('batch', async ({ signal }) => {
          await world.advance(1_000)
          const stop = workInSteps(all[index], stepMs)
          await world.advance(afterMs)
          await all[1 - index][how]()
          await world.advance(3 * leaseMs)
          stop()
          return signal.aborted
        })
        expect(isAborted).toBe(false)
      },
    )
  },
)

describe('a lock callback that could not start before its lease expired', () => {
  async function blockBeforeTurn(options, blocks = 1) {
    const { world, all } = await deploy(3)
    const { node, cluster, warnings } = all[2]
    const call = vi.spyOn(node.slices, 'call')
    for (let left = blocks; left > 0; left--) {
      call.mockImplementationOnce(async (task) => {
        await all[2].work(10_000)
        return task()
      })
    }
    const work = vi.fn(({ signal }) => signal.aborted)
    const result = await world.during(cluster.lock('x', work, options).catch(({ code }) => code))
    const repeats = warnings.filter((text) => text.includes('is requested again'))
    return [result, work.mock.calls.length, repeats.length]
  }

  it('runs once under a new lease, with one warning', { tags: 'simulation' }, async () => {
    expect(await blockBeforeTurn({}, 3)).toEqual([false, 1, 1])
  })

  it('does not run if the call has timed out', async () => {
    expect(await blockBeforeTurn({ timeoutMs: 5_000 })).toEqual(['ERR_TIMEOUT', 0, 0])
  })
})

describe.each(variants({ count: 3, stepMs: 2_400 }, { count: 2, stepMs: 1_500 }))(
  'during a deploy that removes the coordinator from $count processes',
  ({ count, stepMs }) => {
    it.each(variants(600, 0, 1_200, 1_800))(
      `a lock holder keeps its lease while its event loop repeatedly blocks for ${stepMs} ms (deploy delayed by %i ms)`,
      { tags: 'simulation' },
      async (delayMs) => {
        const { world, all } = await deployWithCoordinator(count, shortLease, shortLease.leaseMs)
        const isAborted = await all[1].cluster.lock('batch', async ({ signal }) => {
          const stop = workInSteps(all[1], stepMs)
          await world.advance(stepMs + delayMs)
          world.start()
          await world.advance(30_000)
          stop()
          return signal.aborted
        })
        expect(isAborted).toBe(false)
      },
    )
  },
)

it.each(variants([2_500, 1_900], [2_300, 200], [2_300, 400], [2_500, 1_000]))(
  'a lock holder keeps its lease if steps of %i ms follow a step of %i ms',
  { tags: 'simulation' },
  async (longMs, firstMs) => {
    const { world, all } = await deploy(4, shortLease)
    world.network.change({ delayMs: [1, 2] })
    const holder = all[1]
    for (const earlierMs of [110, 260]) {
      for (let delayMs = 1_000; delayMs < 1_250; delayMs += 50) {
        const isAborted = await holder.cluster.lock('batch', async ({ signal }) => {
          await world.advance(delayMs)
          for (const stepMs of [earlierMs, firstMs, longMs, longMs, longMs]) {
            await holder.work(stepMs)
            await holder.turn()
          }
          return signal.aborted
        })
        expect(isAborted).toBe(false)
      }
    }
  },
)

it.each(['crash', 'powerOff'] as const)(
  'claims go on after the %s of the oldest of three hosts, although another works in steps of 2.4 s',
  { tags: 'simulation' },
  async (end) => {
    const { world, all } = await deploy(3)
    world.network.change({ delayMs: [1, 3] })
    const [oldest, idle, busy] = all
    busy.cluster.lock('batch', untilAborted).catch(() => undefined)
    await world.advance(500)
    const stop = workInSteps(busy, 2_400)
    await world.advance(6_000)
    oldest[end]()
    let wins = 0
    for (let second = 0; second < 30; second++) {
      void winners([idle], `report ${second}`).then((count) => (wins += count))
      await world.advance(1_000)
    }
    stop()
    expect(wins).toBe(30)
  },
)

it.each(variants([5, 2_400], [3, 1_900], [4, 1_900], [5, 1_900]))(
  'most of %i hosts keep their locks in steps of %i ms, while claims go on and a host is added and removed',
  { tags: 'simulation' },
  async (count, stepMs) => {
    const { world, all } = await deploy(count, shortLease)
    world.network.change({ delayMs: [1, 3] })
    const busy = all.slice(Math.floor(count / 2))
    let claims = 0
    const claim = () => {
      all[0].cluster.claim(`report ${claims++}`, anHour).catch(() => undefined)
      world.after(500, claim)
    }
    claim()
    for (const { cluster, name } of busy) cluster.lock(name, untilAborted).catch(() => undefined)
    await world.advance(300)
    const ends = []
    for (const each of busy) {
      ends.push(workInSteps(each, stepMs))
      await world.advance(stepMs / busy.length)
    }
    await world.advance(4_000)
    const newcomer = world.start()
    await world.advance(12_000)
    await newcomer.stop()
    await world.advance(9_000)
    for (const end of ends) end()
    for (const { cluster } of busy)
      expect(cluster.stats().locks).toMatchObject({ held: 1, lost: 0 })
  },
)
