// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { anHour, deploy, Runs, untilAborted } from './support.ts'

describe('after a network split heals', () => {
  it.each([1, 2, 3, 4])('a singleton has run only once (seed %i)', async (seed) => {
    const { world, all } = await deploy(2, {}, seed)
    const runs = new Runs()
    for (const each of all) runs.add(each)
    await world.advance(1_000)
    world.partition([all[1]])
    await world.advance(12_000)
    world.heal()
    await world.advance(60_000)
    expect([runs.started.length, runs.running.length]).toEqual([1, 1])
  })

  it.each([0, 1])(
    'a lock holder in process %i still has the lock that the other side asked for',
    async (index) => {
      const { world, all } = await deploy(2)
      const [{ cluster }, other] = [all[index], all[1 - index]]
      world.partition([all[1]])
      await world.advance(15_000)
      cluster.lock('ledger', untilAborted).catch(() => undefined)
      await world.advance(1_000)
      const asked = other.cluster.lock('ledger', () => 'ran', { timeoutMs: 15_000 })
      await expect(asked).rejects.toMatchObject({ code: 'ERR_TIMEOUT' })
      world.heal()
      await world.advance(40_000)
      expect(cluster.stats().locks).toMatchObject({ held: 1, lost: 0 })
    },
  )

  it.each([-600_000, 600_000])(
    'new fencing tokens are higher than those that either side issued, even if one clock is off by %i ms',
    async (wallOffsetMs) => {
      const { world, all } = await deploy(0)
      all.push(await world.join(), await world.join({}, { wallOffsetMs }))
      const tokens = () =>
        Promise.all(all.map(({ cluster }) => cluster.lock('a', ({ token }) => Number(token))))
      world.partition([all[1]])
      await world.advance(15_000)
      const before = await tokens()
      world.heal()
      await world.advance(40_000)
      expect(Math.min(...(await tokens()))).toBeGreaterThan(Math.max(...before))
    },
  )

  it.each([1, 2, 3])(
    'claims that the larger side won during the split cannot be won a second time (seed %i)',
    async (seed) => {
      const { world, all } = await deploy(5, {}, seed)
      world.network.change({ delayMs: [5, 5] })
      world.partition([all[4]])
      await world.advance(69_000)
      const keys = Array.from({ length: 300 }, (_, index) => `webhook ${index}`)
      await Promise.all(keys.map((key) => all[1].cluster.claim(key, anHour)))
      await world.advance(1_000)
      world.heal()
      const again = []
      for (const key of keys) {
        again.push(all[3].cluster.claim(key, anHour))
        await world.advance(10)
      }
      expect(await Promise.all(again)).not.toContain(true)
      expect(all[3].cluster.stats().claims).toMatchObject({ lost: 300, undecided: 0 })
    },
  )
})
