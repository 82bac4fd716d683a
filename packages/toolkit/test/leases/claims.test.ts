import { describe, expect, it } from 'vitest'
import type { Deployment } from '../../src/testing/deployment.ts'
import { anHour, codesOf, deploy, LINK_PORT, winners } from './support.ts'

const startThree = (world: Deployment, minimum: number, dnsLagMs: number) =>
  [1, 2, 3].map(() => world.start({ minimum }, { dnsLagMs }))

describe('a claim never has two winners', () => {
  it.each([
    [1, 0],
    [1, 10_000],
    [2, 10_000],
    [1, 45_000],
  ])(
    'when all processes start from scratch with `minimum: %i` and DNS lags by %i ms',
    { tags: 'simulation' },
    async (minimum, dnsLagMs) => {
      const { world } = await deploy(0)
      const claims = startThree(world, minimum, dnsLagMs).map(async (each) => {
        await each.started
        return await winners([each], 'report')
      })
      expect((await Promise.all(claims)).sort()).toEqual([0, 0, 1])
    },
  )

  it.each([0, 1, 2])(
    'when a firewall silently drops the open connections of process %i',
    { tags: 'simulation' },
    async (index) => {
      const { all } = await deploy(3)
      all[index].machine.forgetConnections()
      for (const job of ['a', 'b', 'c']) expect(await winners(all, job)).toBe(1)
    },
  )

  it.each([2, 3, 5])(
    'when the oldest of %i processes blocks and later resumes',
    { tags: 'simulation' },
    async (count) => {
      const { world, all } = await deploy(count)
      all[0].block(8_000)
      expect(await winners(all.slice(1), 'report')).toBe(1)
      const atWaking = new Promise((resolve) =>
        all[0].node.clock.after(0, () => resolve(winners([all[0]], 'report'))),
      )
      expect(await world.during(atWaking)).toBe(0)
    },
  )

  it('when the links to the oldest process are cut while another process starts', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(2)
    for (const { machine } of all) machine.filteredPorts.add(LINK_PORT)
    all[0].machine.resetConnections()
    all.push(await world.join())
    expect(await winners(all, 'report', { ttlMs: 20_000 })).toBe(1)
  })

  it("when every process's port for peer links is closed, and health() reports that problem", {
    tags: 'simulation',
  }, async () => {
    const { world } = await deploy(0)
    const all = startThree(world, 1, 0)
    for (const { machine } of all) machine.filteredPorts.add(LINK_PORT)
    await world.advance(70_000)
    expect(await winners(all, 'report', { ttlMs: 5_000 })).toBe(1)
    expect(codesOf(all[2])).toContain('link-unreachable')
  })

  it('when two processes that each began alone meet by gossip, but not over a link', async () => {
    const { world, all } = await deploy(2, { join: [] })
    expect(await winners(all, 'apart')).toBe(1)
    for (const { machine } of all) machine.filteredPorts.add(LINK_PORT)
    await world.during(all[1].node.membership.join([`${all[0].machine.host}:7946`]))
    await world.advance(1_000)
    expect(await winners(all, 'report', { ttlMs: 5_000 })).toBeLessThan(2)
  })

  it.each([[[0]], [[2]], [[0, 1, 2]]])(
    'when processes %j advertise a wrong address',
    { tags: 'simulation' },
    async (wrong) => {
      const { world, all } = await deploy(0)
      for (const index of [0, 1, 2]) {
        all.push(
          await world.join(
            wrong.includes(index) ? { advertise: { host: `10.9.9.${index + 1}` } } : {},
          ),
        )
      }
      for (let job = 0; job < 8; job++) {
        expect(await winners(all, `job ${job}`, { ttlMs: 10_000 })).toBeLessThan(2)
        await world.advance(10_000)
      }
    },
  )

  it('when a joining process is paused past its bootstrap timeout', async () => {
    const { world, all } = await deploy(1)
    await winners(all, 'report')
    const heal = world.partition(all)
    const next = await world.join()
    const claim = winners([next], 'report')
    next.pause(61_000)
    heal()
    expect([await claim, next.cluster.stats().claims.lost]).toEqual([0, 1])
  })

  it('during a long network split, in which one side has fewer processes than `minimum`', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(3, { minimum: 2 })
    world.partition([all[0]])
    await world.advance(20_000)
    expect(await winners(all, 'report', { ttlMs: 40_000 })).toBe(1)
    expect(all[0].cluster.stats().claims).toEqual({ won: 0, lost: 0, undecided: 1, waiting: 0 })
    expect(all[0].cluster.health()).toMatchObject({ ready: true, status: 'degraded' })
  })
})

describe('a claim stays taken', () => {
  it.each([1, 3])(
    'when all %i processes are replaced at once',
    { tags: 'simulation' },
    async (count) => {
      const { world, all } = await deploy(count)
      const keys = Array.from({ length: 1_200 }, (_, index) => `job ${index}`)
      await Promise.all(keys.map((key) => all[0].cluster.claim(key, anHour)))
      const next = await Promise.all(all.map(() => world.join()))
      await Promise.all(all.map((each) => each.stop()))
      for (const key of [keys[0], keys[1_199]]) expect(await winners(next, key)).toBe(0)
      expect([await winners(all, 'new'), await winners(next, 'new')]).toEqual([0, 1])
    },
  )

  it('when four of five processes crash one after the other', { tags: 'simulation' }, async () => {
    const { world, all } = await deploy(5)
    await winners(all, 'report')
    for (const each of all.slice(0, 4)) {
      each.powerOff()
      await world.advance(20_000)
    }
    expect([await winners([all[4]], 'report'), await winners([all[4]], 'new')]).toEqual([0, 1])
  })

  it('when the links are briefly down and the process that won it leaves', async () => {
    const { world, all } = await deploy(2)
    for (const { machine } of all) machine.filteredPorts.add(LINK_PORT)
    all[0].machine.resetConnections()
    world.after(5_000, () => all[0].machine.filteredPorts.clear())
    expect(await winners([all[0]], 'report')).toBe(1)
    await all[0].stop()
    expect(await winners([all[1]], 'report')).toBe(0)
  })

  it('when the links are briefly down and all old processes leave together', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(3)
    await winners(all, 'report')
    await world.advance(1_000)
    const filters = all.flatMap(({ machine }) => [
      machine.filteredPorts,
      machine.filteredOutboundPorts,
    ])
    for (const ports of filters) ports.add(LINK_PORT)
    for (const { machine } of all) machine.resetConnections()
    const next = world.start()
    await world.advance(5_000)
    world.after(7_000, () => {
      for (const ports of filters) ports.clear()
    })
    await Promise.all(all.map((each) => each.stop()))
    await world.during(next.started)
    expect([await winners([next], 'report'), await winners([next], 'new')]).toEqual([0, 1])
  })

  it('when the process that won it leaves during a network split', async () => {
    const { world, all } = await deploy(2)
    world.partition([all[0]])
    expect(await winners([all[0]], 'report')).toBe(1)
    await all[0].stop()
    expect(await winners([all[1]], 'report')).toBe(0)
  })

  it('until its ttlMs has passed, and no longer', async () => {
    const { world, all } = await deploy(2)
    expect([await winners(all, 'job', { ttlMs: 500 }), await winners(all, 'job')]).toEqual([1, 0])
    await world.advance(600)
    expect(await winners(all, 'job')).toBe(1)
  })
})

it('a claim that cannot be decided returns false after timeoutMs, and logs a warning', async () => {
  const { world, all } = await deploy(1, { minimum: 2 })
  const since = world.now
  expect(await all[0].cluster.claim('job', { ...anHour, timeoutMs: 3_000 })).toBe(false)
  expect(world.now - since).toBeCloseTo(3_000, -2)
  expect(all[0].warnings).toContainEqual(expect.stringMatching(/"job".*`minimum`/))
})

it('a leaving process does not win a claim, and logs a warning only if no other process claims the same key', async () => {
  const { world, all } = await deploy(3)
  const [worker, web, otherWorker] = all
  await world.during(worker.node.drain(100))
  world.after(300, () => void otherWorker.cluster.claim('report', anHour))
  expect(await winners([worker], 'report')).toBe(0)
  expect(worker.warnings).toEqual([])
  await otherWorker.stop()
  expect(await winners([worker], 'invoices')).toBe(0)
  expect(worker.cluster.stats().claims).toEqual({ won: 0, lost: 1, undecided: 1, waiting: 0 })
  expect(worker.warnings).toEqual([expect.stringMatching(/"invoices".*leaving/)])
  expect(await winners([web], 'invoices')).toBe(1)
})

it('a process that exits with an undecided claim logs a warning', async () => {
  const { all } = await deploy(1, { minimum: 2 })
  void all[0].cluster.claim('job', anHour)
  all[0].node.stopNow(0)
  expect(all[0].warnings).toContainEqual(expect.stringContaining('exits with 1 undecided claim,'))
})

it('a claim returns false if it is still undecided when drainTimeoutMs expires, and the process logs a warning before leave() resolves', async () => {
  const { world, all } = await deploy(3, { drainTimeoutMs: 100 })
  world.defaultStore.cut([all[2].runtime])
  const results = []
  void all[2].cluster.claim('job', anHour).then((isWon) => results.push(isWon))
  await all[2].stop()
  expect(results).toEqual([false])
  expect(all[2].warnings).toContainEqual(expect.stringMatching(/"job".*is cut off/))
})

it('claims without timeoutMs keep waiting while an unreachable seed host delays joining', {
  tags: 'simulation',
}, async () => {
  const { world, all } = await deploy(1)
  all[0].powerOff()
  const { cluster } = await world.join({ join: [all[0].machine.host] })
  const hasty = cluster.claim('hasty', { ttlMs: 30_000, timeoutMs: 30_000 })
  // More than are decided at once, so some of them wait in the queue.
  const claims = Array.from({ length: 300 }, (_, n) => cluster.claim(`${n}`, { ttlMs: 30_000 }))
  expect([await hasty, new Set(await Promise.all(claims))]).toEqual([false, new Set([true])])
})

it.each([0, Number.NaN, Number.POSITIVE_INFINITY])(
  'claim() rejects when ttlMs is %d',
  async (ttlMs) => {
    const { all } = await deploy(1)
    await expect(all[0].cluster.claim('job', { ttlMs })).rejects.toMatchObject({
      code: 'ERR_CONFIG',
    })
  },
)

it('a claim lasts for its whole ttlMs even if the wall clock jumps while it is being decided', {
  tags: 'slow',
}, async () => {
  const { world, all } = await deploy(3)
  const [, caller, other] = all
  world.after(3_000, world.defaultStore.cut())
  let isWon: boolean | undefined
  void caller.cluster.claim('report', anHour).then((result) => (isWon = result))
  while (isWon === undefined) {
    caller.clockError.epochMs += 2 * anHour.ttlMs
    await world.advance(100)
  }
  expect(isWon).toBe(true)
  await world.advance(5_000)
  expect(await world.during(other.cluster.claim('report', anHour))).toBe(false)
})
