import { describe, expect, it } from 'vitest'
import type { Lease } from '../../src/index.ts'
import { deploy, Runs, untilAborted } from './support.ts'

/** The oldest process holds the singleton. */
async function running(count: number, minimum?: number, work?: (lease: Lease) => unknown) {
  const { world, all } = await deploy(count, { minimum })
  const runs = new Runs()
  const stop = runs.add(all[0], work)
  await world.advance(100)
  for (const each of all.slice(1)) runs.add(each, work)
  await world.advance(100)
  return { world, all, runs, stop }
}

describe('a singleton', () => {
  it('moves to another process only once during a rolling deploy, without delay and with a higher fencing token', {
    tags: 'slow',
  }, async () => {
    const { world, all, runs } = await running(3)
    for (const old of all) {
      runs.add(await world.join())
      await world.advance(10_000)
      await old.stop()
      await world.advance(100)
      expect(runs.running).toEqual(['member-4'])
    }
    expect([runs.started.length, runs.overlaps]).toEqual([2, 0])
    expect(runs.started[1].lease.token).toBeGreaterThan(runs.started[0].lease.token)
    expect(world.processes[5].cluster.stats().singletons).toEqual([
      { name: 'outbox', running: false, holder: 'member-4', starts: 0 },
    ])
  })

  it.each([2, 3, 7])(
    'moves to the oldest process within 10 s after its holder loses power, in a cluster of %i',
    { tags: 'slow' },
    async (count) => {
      const { world, all, runs } = await running(count)
      all[0].powerOff()
      await world.advance(10_000)
      expect([runs.running, runs.overlaps]).toEqual([[all[1].name], 0])
    },
  )

  it('is aborted on the side of a network split that has lost the store, before the other side starts it', {
    tags: 'slow',
  }, async () => {
    const { world, all, runs } = await running(5)
    world.partition([all[0], all[4]])
    world.defaultStore.cut([all[0].runtime, all[4].runtime])
    await world.advance(15_000)
    expect([runs.running, runs.overlaps]).toEqual([[all[1].name], 0])
  })

  it('keeps running in its current process when a new process cannot reach that process', {
    tags: 'slow',
  }, async () => {
    const { world, all, runs } = await running(2, 2)
    const newcomer = world.start({ minimum: 2 })
    world.partition([all[0]], [newcomer])
    await newcomer.started
    runs.add(newcomer)
    await world.advance(90_000)
    expect([runs.running, runs.started.length]).toEqual([[all[0].name], 1])
    expect(newcomer.cluster.health().ready).toBe(true)
  })

  it('keeps running in one process during and after a network split', {
    tags: 'slow',
  }, async () => {
    const { world, all, runs } = await running(3)
    world.partition([all[0]])
    await world.advance(40_000)
    expect(runs.running).toEqual([all[0].name])
    world.heal()
    await world.advance(40_000)
    expect([runs.running, runs.started.length]).toEqual([[all[0].name], 1])
  })

  it('sees at once that its signal is aborted when it resumes after its event loop was blocked for longer than the lease', async () => {
    const { world, all, runs } = await running(1)
    all[0].block(9_000)
    await world.advance(8_900)
    expect(() => runs.started[0].lease.signal.throwIfAborted()).toThrow('aborted')
    await world.advance(2_000)
    expect([runs.running, runs.started.length]).toEqual([[all[0].name], 2])
    expect(all[0].warnings).toEqual([expect.stringMatching(/"outbox" is aborted.*not be renewed/)])
  })

  it('moves to another process after drainTimeoutMs if its function does not return after stop(), and logs a warning', {
    tags: 'slow',
  }, async () => {
    const { world, all, runs, stop } = await running(
      2,
      undefined,
      () => new Promise(() => undefined),
    )
    void stop()
    await world.advance(24_900)
    expect(runs.running).toEqual([])
    await world.advance(1_000)
    expect(runs.running).toEqual([all[1].name])
    expect(all[0].warnings).toEqual([expect.stringMatching(/"outbox".*did not end within 25000/)])
  })

  it('settles on a healthy process while the youngest process is in a crash loop', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(4)
    const runs = new Runs()
    let sick = await world.join()
    runs.add(sick)
    await world.advance(500)
    for (const each of all) runs.add(each)
    for (let crashes = 0; crashes < 3; crashes++) {
      await world.advance(10_000)
      sick.crash()
      await world.advance(1_000)
      sick = await world.join()
      runs.add(sick)
    }
    expect(runs.started.map(({ name }) => name)).toEqual(['member-5', 'member-1'])
  })

  it('restarts when its function throws, after a pause that doubles each time', async () => {
    const { world, all } = await running(1, undefined, () => Promise.reject(new Error('no')))
    await world.advance(62_000)
    const pauses = all[0].warnings.map((text) => Number(/again in (\d+)/.exec(text)?.[1]) / 1_000)
    expect(pauses).toEqual([1, 2, 4, 8, 16, 30, 30])
  })

  it('does not restart in the same process after its function returns, but starts in another process when the first process leaves', {
    tags: 'slow',
  }, async () => {
    const { world, all, runs } = await running(2, undefined, () => undefined)
    await world.advance(30_000)
    await all[0].stop()
    await world.advance(30_000)
    expect(runs.started.map(({ name }) => name)).toEqual(['member-1', 'member-2'])
  })

  it("is replaced when it is registered again, and the first registration's stop function does not stop the replacement", async () => {
    const events: string[] = []
    const { world, all, stop } = await running(1, undefined, async (lease) => {
      await untilAborted(lease)
      await world.advance(1_000)
      events.push('first ended')
    })
    const stopSecond = all[0].cluster.singleton('outbox', async (lease) => {
      events.push('second began')
      await untilAborted(lease)
      await world.advance(1_000)
      events.push('second ended')
    })
    await stop()
    await world.advance(5_000)
    expect(events).toEqual(['first ended', 'second began'])
    await stopSecond()
    expect(events.at(-1)).toBe('second ended')
  })
})
