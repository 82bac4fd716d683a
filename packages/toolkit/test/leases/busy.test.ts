import { describe, expect, it } from 'vitest'
import { codesOf, deploy, Runs, untilAborted, winners } from './support.ts'

const codeOf = (promise: Promise<unknown>) => promise.catch((error: { code: string }) => error.code)

describe('processes whose event loops are all blocked at the same moment', () => {
  it.each([
    [2, 3_000],
    [3, 3_000],
    [3, 9_000],
    [3, 30_000],
    [7, 6_000],
  ])(
    'agree on one winner for a claim and one holder for a lock (%i processes, blocked for %i ms)',
    { tags: 'simulation' },
    async (count, busyMs) => {
      const { world, all } = await deploy(count)
      let inside = 0
      for (const tick of [0, 1, 2]) {
        const ticks = all.map(async (each, index) => {
          await each.work(busyMs + ((index + tick) % count) * 150 * tick)
          const isWon = await winners([each], `report ${tick}`)
          const company = await each.cluster.lock('one', async () => {
            inside++
            await world.advance(300)
            return --inside
          })
          return isWon + company
        })
        const results = await world.during(Promise.all(ticks))
        expect(results.reduce((sum, each) => sum + each)).toBe(1)
      }
    },
  )

  it.each([2, 3])(
    'do not win a claim that the only unblocked process won in the meantime (%i processes)',
    { tags: 'simulation' },
    async (count) => {
      const { world, all } = await deploy(count)
      const [awake, ...busy] = all.toReversed()
      const atWaking = busy.map((each) => each.work(20_000).then(() => winners([each], 'report')))
      const since = world.now
      expect(await winners([awake], 'report')).toBe(1)
      expect(world.now - since).toBeLessThan(1_000)
      expect(await world.during(Promise.all(atWaking))).not.toContain(1)
      await world.advance(60_000)
      expect(all.flatMap(codesOf)).toEqual([])
    },
  )

  it('keep a singleton running when they repeatedly block for 3 s and `minimum` is 2', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3, { minimum: 2 })
    const runs = new Runs()
    for (const each of all) runs.add(each)
    for (let tick = 0; tick < 3; tick++) {
      await world.advance(1_000)
      await world.during(Promise.all(all.map((each) => each.work(3_000))))
    }
    expect([runs.started.length, runs.running.length]).toEqual([1, 1])
  })
})

describe('a lease holder', () => {
  const places = [
    [1, 0],
    [2, 0],
    [2, 1],
    [3, 0],
    [3, 2],
    [4, 3],
  ]
  const busyLock = (holder, stepMs: number) =>
    holder.cluster.lock('batch', async () => {
      for (let step = 0; step < 6; step++) {
        await holder.work(stepMs)
        await holder.turn()
      }
      return 'held'
    })

  it.each(places)(
    'keeps a lease of 6 s while its event loop repeatedly blocks for 2.5 s (%i processes, holder %i)',
    { tags: 'simulation' },
    async (count, index) => {
      const { all } = await deploy(count, { leaseMs: 6_000 })
      expect(await codeOf(busyLock(all[index], 2_500))).toBe('held')
    },
  )

  it("keeps a coordinator's lease of 6 s while its event loop repeatedly blocks for 2.5 s", async () => {
    const { world } = await deploy(0)
    const holder = await world.join({ coordinator: world.coordinator(6_000) })
    expect(await codeOf(busyLock(holder, 2_500))).toBe('held')
  })

  it('keeps its lock even when its event loop blocks for long periods, if its leaseMs is longer than that of the other processes', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(3)
    const holder = await world.join({ leaseMs: 30_000 })
    const holding = codeOf(busyLock(holder, 9_000))
    await world.advance(100)
    expect(await codeOf(all[0].cluster.lock('batch', () => 1, { timeoutMs: 50_000 }))).toBe(
      'ERR_TIMEOUT',
    )
    expect(await holding).toBe('held')
  })

  it.each([
    [2, 0, 1],
    [2, 1, 0],
    [3, 0, 1],
    [3, 1, 0],
  ])(
    'keeps its lock while another process is blocked, and wins a claim at once (%i processes, process %i blocked)',
    { tags: 'simulation' },
    async (count, blocked, index) => {
      const { world, all } = await deploy(count)
      const holding = all[index].cluster.lock('job', async ({ signal }) => {
        all[blocked].block(20_000)
        const since = world.now
        expect(await winners([all[index]], 'report')).toBe(1)
        expect(world.now - since).toBeLessThan(1_000)
        await world.advance(25_000)
        return signal.aborted
      })
      expect(await holding).toBe(false)
    },
  )

  it('is aborted as soon as its machine resumes from suspension', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(3, { minimum: 2 })
    const runs = new Runs()
    for (const each of all) runs.add(each)
    await world.advance(2_000)
    const [{ name, lease }] = runs.started
    let abortedAt = Number.POSITIVE_INFINITY
    void untilAborted(lease).then(() => (abortedAt = world.now))
    all.find((each) => each.name === name)?.suspend(60_000)
    const wakesAt = world.now + 60_000
    await world.advance(61_000)
    expect(abortedAt - wakesAt).toBeLessThan(260)
    expect([runs.running.length, runs.started.length]).toEqual([1, 2])
  })

  it('keeps its lock and its singleton during a shutdown until their callbacks have ended', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(3)
    const events: string[] = []
    const work = (what: string, durationMs: number) => async () => {
      events.push(`${what} began`)
      await world.advance(durationMs)
      events.push(`${what} ended`)
    }
    all[0].cluster.singleton('outbox', (lease) => untilAborted(lease).then(work('flush', 15_000)))
    const paying = all[0].cluster.lock('invoice', work('payment', 8_000))
    await world.advance(500)
    all[1].cluster.singleton('outbox', () => events.push('next singleton'))
    void all[1].cluster.lock('invoice', () => events.push('next lock'))
    await Promise.all([all[0].stop(), paying])
    await world.advance(1_000)
    expect(events.slice(2)).toEqual(['payment ended', 'next lock', 'flush ended', 'next singleton'])
    expect(all[0].warnings).toEqual([])
  })
})
