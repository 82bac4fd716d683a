import { describe, expect, it } from 'vitest'
import type { Lease } from '../../src/index.ts'
import {
  anHour,
  deploy,
  deployWithCoordinator,
  filterLinks,
  forever,
  Runs,
  untilAborted,
} from './support.ts'

function cutLinks(process) {
  filterLinks(process)
  process.machine.resetConnections()
}

/** In 8 s, a paused process wakes and passes on the goodbye of the holder's predecessor. */
async function withNamesake({ world, all }, options = {}) {
  const [paused, former] = all.slice(-2)
  paused.pause(53_000)
  await former.stop()
  await world.advance(45_000)
  const machine = { host: former.machine.host, wallOffsetMs: -600_000 }
  const holder = await world.join({ ...options, name: former.name }, machine)
  const leases: Lease[] = []
  holder.cluster.lock('x', (lease) => leases.push(lease) && untilAborted(lease)).catch(() => 0)
  await world.advance(300)
  const goodbyes: string[] = []
  all[0].cluster.on('leave', ({ member }) => goodbyes.push(member.name))
  return { paused, holder, leases, goodbyes }
}

describe('when gossip wrongly reports that a running process has left, because an earlier process had the same name, the running process', () => {
  const links = ['intact', 'cut before', 'reset after']
  it.each(links.flatMap((link) => [0, 1].map((waiter) => ({ link, waiter }))))(
    'does not lose its lock to a waiting process (links: $link, waiting process: $waiter)',
    { tags: 'simulation' },
    async ({ link, waiter }) => {
      const { world, all } = await deploy(4)
      const { holder, leases, goodbyes } = await withNamesake({ world, all })
      if (link === 'cut before') world.after(6_000, () => cutLinks(holder))
      if (link === 'reset after') {
        all[0].cluster.on('leave', () => world.after(500, () => holder.machine.resetConnections()))
      }
      let overlaps = 0
      const check = () => (overlaps += Number(!leases[0].signal.aborted))
      all[waiter].cluster.lock('x', check).catch(() => undefined)
      await world.advance(60_000)
      expect(goodbyes).toEqual([holder.name])
      expect(leases).toHaveLength(1)
      expect(overlaps).toBe(0)
    },
  )

  it('does not let a lock or a claim be granted twice if it is the older of a two-process cluster, even if its links are cut', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(3)
    const [first, paused, former] = all
    const wakesAt = world.now + 53_000
    paused.pause(53_000)
    await former.stop()
    await world.advance(40_000)
    const machine = { host: former.machine.host, wallOffsetMs: -600_000 }
    const holder = await world.join({ name: former.name }, machine)
    await first.stop()
    const other = await world.join()
    const leases: Lease[] = []
    holder.cluster.lock('x', (lease) => leases.push(lease) && untilAborted(lease)).catch(() => 0)
    await world.advance(300)
    let overlaps = 0
    other.cluster.lock('x', () => (overlaps += Number(!leases[0].signal.aborted))).catch(() => 0)
    await world.advance(wakesAt - 1_000 - world.now)
    cutLinks(holder)
    await world.during(new Promise((resolve) => other.cluster.on('leave', resolve)))
    await world.advance(2_000)
    const claims = [holder, other].map(({ cluster }) =>
      cluster.claim('k', anHour).catch(() => false),
    )
    expect((await world.during(Promise.all(claims))).filter(Boolean)).toHaveLength(1)
    expect(overlaps).toBe(0)
  })

  it('does not let a claim be won twice, even if its links have been down for a long time', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(2)
    const [oldest, other] = all
    cutLinks(oldest)
    await world.advance(6_000)
    const { membership } = other.node
    const [member] = membership.peers
    membership.receive({ type: 'absent', name: oldest.name, how: 'left' })
    await world.advance(2_000)
    membership.receive({ type: 'present', member })
    const claims = all.map(({ cluster }) => cluster.claim('k', anHour).catch(() => false))
    expect((await world.during(Promise.all(claims))).sort()).toEqual([false, true])
  })

  it('counts towards `minimum` again after it has refuted the report', {
    tags: 'simulation',
  }, async () => {
    const options = { minimum: 2 }
    const { world, all } = await deploy(4, options)
    const { paused, holder, goodbyes } = await withNamesake({ world, all }, options)
    await world.advance(30_000)
    expect(goodbyes).toEqual([holder.name])
    await paused.stop()
    await all[1].stop()
    expect(await all[0].cluster.claim('key', anHour)).toBe(true)
  })
})

describe.each(['stop', 'exit'])('a lock holder that calls %s() after its links were cut', (end) => {
  async function waitAfterEnd(count, index) {
    const { world, all } = await deploy(count)
    const [holder, waiter] = [all[index], all[1 - index]]
    holder.cluster.lock('x', untilAborted).catch(() => undefined)
    await world.advance(2_000)
    const ran = waiter.cluster.lock('x', () => world.now)
    let leftAt = Number.NaN
    waiter.cluster.on('leave', () => (leftAt = world.now))
    cutLinks(holder)
    await holder[end]()
    return (await ran) - leftAt
  }

  it.each([
    [2, 0],
    [2, 1],
    [3, 0],
    [3, 1],
  ])(
    'frees its lock within a lease (%i processes, holder %i)',
    { tags: 'simulation' },
    async (count, index) => {
      expect(await waitAfterEnd(count, index)).toBeLessThan(9_000)
    },
  )
})

describe('a lease holder that exits', () => {
  it('keeps its lock until the lease expires, if its links are cut', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(3)
    const [waiter, , holder] = all
    holder.cluster.lock('x', forever).catch(() => undefined)
    await world.advance(2_000)
    const ran = waiter.cluster.lock('x', () => world.now)
    cutLinks(holder)
    await holder.exit(1_500)
    const endedAt = world.now
    expect((await ran) - endedAt).toBeGreaterThanOrEqual(5_000)
    expect((await ran) - endedAt).toBeLessThan(9_000)
  })

  it.each([
    ['the default store', deploy],
    ['a coordinator', deployWithCoordinator],
  ])(
    'keeps its lock until its process has really ended, even if the network resets its link earlier (lock granted by %s)',
    { tags: 'simulation' },
    async (_, start) => {
      const { world, all } = await start(3)
      const [waiter, , holder] = all
      holder.cluster.lock('x', forever).catch(() => undefined)
      await world.advance(2_000)
      const ran = waiter.cluster.lock('x', () => world.now)
      world.after(300, () => waiter.machine.resetConnections())
      await holder.exit(2_000)
      const endedAt = world.now
      expect((await ran) - endedAt).toBeGreaterThanOrEqual(1_000)
      expect((await ran) - endedAt).toBeLessThan(2_000)
    },
  )

  it('frees its lock promptly, even if a new process takes its name and address before the peers have noticed the exit', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(3, { leaseMs: 60_000 })
    const [oldest, other, holder] = all
    holder.cluster.lock('x', forever).catch(() => undefined)
    await world.advance(2_000)
    for (const each of [oldest, other]) each.block(1_400)
    await holder.exit()
    world.start({ name: holder.name }, { host: holder.machine.host })
    expect(await oldest.cluster.lock('x', () => 'ran', { timeoutMs: 3_500 })).toBe('ran')
  })

  it('loses its singleton to another process promptly, even if a new process joins meanwhile', async () => {
    const { world, coordinator, all } = await deployWithCoordinator(2)
    const runs = new Runs()
    for (const each of all) {
      runs.add(each)
      await world.advance(1_000)
    }
    await all[0].exit()
    await world.advance(300)
    runs.add(await world.join({ coordinator }))
    await world.advance(1_600)
    expect(runs.started).toHaveLength(2)
  })

  it('frees its lock within 2 s even if it cannot reach the oldest process', async () => {
    const { world, all } = await deploy(4)
    const [oldest, waiter, , holder] = all
    holder.cluster.lock('x', forever).catch(() => undefined)
    await world.advance(2_000)
    world.partition([oldest], [holder])
    const since = world.now
    void holder.exit()
    expect((await waiter.cluster.lock('x', () => world.now)) - since).toBeLessThan(2_000)
  })

  it.each([
    [2, 0],
    [3, 0],
    [3, 1],
  ])(
    'frees its lock within 2 s (%i processes, holder %i)',
    { tags: 'simulation' },
    async (count, index) => {
      const { world, all } = await deploy(count)
      all[index].cluster.lock('x', forever).catch(() => undefined)
      await world.advance(2_000)
      const since = world.now
      void all[index].exit()
      expect((await all[1 - index].cluster.lock('x', () => world.now)) - since).toBeLessThan(2_000)
    },
  )

  it.each([
    [
      'frees its lock once the other processes notice the exit, even if they notice it late',
      1_000,
      2_000,
      3_000,
    ],
    [
      'keeps its lock until the lease expires if the other processes never notice the exit',
      60_000,
      5_000,
      9_000,
    ],
  ])('%s', { tags: 'slow' }, async (_title, delayMs, fromMs, toMs) => {
    const { world, all } = await deploy(3)
    const [oldest, , holder] = all
    holder.cluster.lock('x', forever).catch(() => undefined)
    await world.advance(2_000)
    for (const { exits } of all.map(({ node }) => node)) {
      const closed = exits.closed.bind(exits)
      exits.closed = (...given) => void world.after(delayMs, () => closed(...given))
    }
    const since = world.now
    void holder.exit()
    const waitedMs = (await oldest.cluster.lock('x', () => world.now)) - since
    expect(waitedMs).toBeGreaterThanOrEqual(fromMs)
    expect(waitedMs).toBeLessThan(toMs)
  })
})
