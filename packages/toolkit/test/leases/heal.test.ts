// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { anHour, deploy, Runs, untilAborted } from './support.ts'

/** Lets each side of a split go on. */
const eachSide = { minimum: 1 }

describe('after a network split heals', () => {
  it.each([1, 2, 3, 4])(
    'only the singleton instance that has the highest fencing token keeps running (seed %i)',
    async (seed) => {
      const { world, all } = await deploy(2, eachSide, seed)
      const runs = new Runs()
      for (const each of all) runs.add(each)
      await world.advance(1_000)
      world.partition([all[1]])
      await world.advance(12_000)
      world.heal()
      await world.advance(60_000)
      const leases = runs.started.map(({ lease }) => lease)
      const [holder, ...others] = leases.filter(({ signal }) => !signal.aborted)
      expect([leases.length > 1, others]).toEqual([true, []])
      expect(leases.filter(({ token }) => token > holder.token)).toEqual([])
    },
  )

  it.each([0, 1])(
    'a lock holder in process %i is aborted if the other side has since granted and released the same lock',
    async (index) => {
      const { world, all } = await deploy(2, eachSide)
      const [{ cluster }, other] = [all[index], all[1 - index]]
      world.partition([all[1]])
      await world.advance(15_000)
      const holding = cluster.lock('ledger', untilAborted).catch(({ code }) => code)
      cluster.lock('uncontested', untilAborted).catch(() => undefined)
      await world.advance(1_000)
      await other.cluster.lock('ledger', () => undefined)
      world.heal()
      await world.advance(40_000)
      expect(cluster.stats().locks).toMatchObject({ held: 1, lost: 1 })
      expect(await holding).toBe('ERR_LEASE_LOST')
    },
  )

  it.each([0, 1])(
    'a lock holder is aborted if the other side granted the same lock later, even if the leader of side %i was replaced during the split',
    async (index) => {
      const { world, all } = await deploy(2, eachSide)
      const [{ cluster }, other] = [all[1 - index], all[index]]
      world.partition([all[1 - index]])
      await world.advance(15_000)
      cluster.lock('ledger', untilAborted).catch(() => undefined)
      await world.advance(1_000)
      await other.cluster.lock('ledger', () => undefined)
      await world.join({ ...eachSide, join: [other.machine.host] })
      await world.advance(10_000)
      await other.stop()
      world.heal()
      await world.advance(60_000)
      expect(cluster.stats().locks).toMatchObject({ held: 0, lost: 1 })
    },
  )

  it.each([-600_000, 600_000])(
    'new fencing tokens are higher than those that either side issued, even if one clock is off by %i ms',
    async (wallOffsetMs) => {
      const { world, all } = await deploy(0)
      all.push(await world.join(eachSide), await world.join(eachSide, { wallOffsetMs }))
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

  it.each([1, 2, 3].flatMap((seed) => [[seed, {}] as const, [seed, eachSide] as const]))(
    'claims that the larger side won during the split cannot be won a second time (seed %i, %o)',
    async (seed, options) => {
      const { world, all } = await deploy(5, options, seed)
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
