import { describe, expect, it } from 'vitest'
import type { Lease } from '../../src/index.ts'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'
import { anHour, deploy, deployWithCoordinator, forever, Runs, untilAborted } from './support.ts'

const median = (values: number[]) => values.toSorted((a, b) => a - b)[values.length >> 1]

describe('a lease that is granted by a coordinator', () => {
  it.each([
    { leaseMs: undefined, ownMs: undefined, lastsMs: 8_000 },
    { leaseMs: 30_000, ownMs: undefined, lastsMs: 30_000 },
    { leaseMs: 30_000, ownMs: 12_000, lastsMs: 12_000 },
  ])(
    "lasts for the expected time (cluster's leaseMs: $leaseMs, coordinator's leaseMs: $ownMs, expected: $lastsMs ms)",
    { tags: 'simulation' },
    async (given) => {
      const { world, all } = await deployWithCoordinator(2, { leaseMs: given.leaseMs }, given.ownMs)
      await new Promise((got) => void all[0].cluster.lock('x', () => [got(0), forever()][1]))
      const crashedAt = world.now
      all[0].crash()
      const waitedMs = await world.during(all[1].cluster.lock('x', () => world.now - crashedAt))
      expect(waitedMs).toBeGreaterThan(given.lastsMs - 100)
      expect(waitedMs).toBeLessThan(given.lastsMs + 600)
    },
  )

  it('is kept by a holder whose event loop repeatedly blocks for 40 % of the lease duration', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deployWithCoordinator(2, { leaseMs: 30_000 })
    const work = async () => {
      await world.advance(4_000)
      for (let step = 0; step < 6; step++) {
        await all[0].work(12_000)
        await all[0].turn()
      }
      return 'kept'
    }
    expect(await world.during(all[0].cluster.lock('x', work))).toBe('kept')
  })

  it.each([
    { leaseMs: undefined, ownMs: undefined, outageMs: 4_500, breaksConnection: true },
    { leaseMs: 20_000, ownMs: undefined, outageMs: 10_000, breaksConnection: false },
    { leaseMs: undefined, ownMs: 20_000, outageMs: 10_000, breaksConnection: true },
  ])(
    "survives a coordinator outage, no matter when the outage begins (cluster's leaseMs: $leaseMs, coordinator's: $ownMs, outage: $outageMs ms)",
    { tags: 'simulation' },
    async (given) => {
      const { leaseMs, ownMs, breaksConnection } = given
      const { world, coordinator, all } = await deployWithCoordinator(1, { leaseMs }, ownMs)
      const runs = new Runs()
      runs.add(all[0])
      for (let quietMs = 4_000; quietMs < 9_000; quietMs += 250) {
        await world.advance(quietMs)
        const restore = coordinator.disturb(() => ({ delayMs: Infinity, breaksConnection }))
        await world.advance(given.outageMs)
        restore()
      }
      expect([runs.started.length, runs.running.length]).toEqual([1, 1])
    },
  )
})

describe("a process whose blocked event loop makes it read the coordinator's lease grant late", () => {
  it.each([
    { first: 'the grant', delaysMs: { acquire: 10, claim: 20, renew: 30 } },
    { first: 'the renewal', delaysMs: { renew: 10, acquire: 20, claim: 30 } },
  ])(
    'loses no lease although its event loop keeps blocking (first reply from the coordinator: $first)',
    async ({ delaysMs }) => {
      const { world, coordinator, all } = await deployWithCoordinator(1, { leaseMs: 8_000 })
      const [process] = all
      const leases: Lease[] = []
      const keep = (lease: Lease) => leases.push(lease) && untilAborted(lease)
      process.cluster.singleton('s', keep)
      await world.advance(1_000)
      coordinator.disturb(({ kind }) => ({ delayMs: delaysMs[kind] }))
      // From the second step on, a renewal is always on its way.
      await process.work(3_200)
      await process.turn()
      process.cluster.lock('x', keep).catch(() => undefined)
      await world.settle()
      // They wait for connections, and take each that becomes free.
      for (let key = 0; key < 30; key++) void process.cluster.claim(`job ${key}`, anHour)
      await world.settle()
      for (let step = 0; step < 6; step++) {
        await process.work(3_200)
        await process.turn()
      }
      expect(leases.map(({ signal }) => signal.aborted)).toEqual([false, false])
    },
  )

  it('sends no extra concurrent renewals, so that database connections stay free for claims', async () => {
    const { world, coordinator, all } = await deployWithCoordinator(1, { leaseMs: 6_000 })
    const [{ cluster }] = all
    coordinator.disturb(({ kind }) => ({ answerDelayMs: kind === 'acquire' ? 1_600 : 300 }))
    for (let lock = 0; lock < 5; lock++) {
      cluster.lock(`lock ${lock}`, forever).catch(() => undefined)
      await world.advance(2_000)
    }
    expect(await cluster.claim('job', { ...anHour, timeoutMs: 1_000 })).toBe(true)
  })
})

describe('a lock that is granted by a coordinator', () => {
  it.each(['aaaab', 'ababab', 'aabbaabb', 'abcabccba', 'aabcaacb'])(
    'is granted in the order in which the processes %s requested it',
    { tags: 'simulation' },
    async (callers) => {
      const { world, all } = await deployWithCoordinator(3)
      const order: number[] = []
      const calls: unknown[] = []
      for (const [index, letter] of [...callers].entries()) {
        const work = () => order.push(index) && world.advance(index === 0 ? 3_000 : 1)
        calls.push(all['abc'.indexOf(letter)].cluster.lock('x', work))
        await world.advance(100)
      }
      await world.during(Promise.all(calls))
      expect(order).toEqual([...calls.keys()])
    },
  )

  it('is granted in order even behind a long queue of short calls', {
    tags: 'simulation',
  }, async () => {
    const { world, coordinator, all } = await deployWithCoordinator(2)
    coordinator.disturb(() => ({ delayMs: 15, answerDelayMs: 15 }))
    let turns = 0
    for (let call = 0; call < 300; call++) void all[0].cluster.lock('x', () => turns++)
    await world.advance(50)
    expect(await world.during(all[1].cluster.lock('x', () => turns))).toBe(300)
  })

  it('is not delayed by a process that lost its lease and is still running its callback', async () => {
    const { world, coordinator, all } = await deployWithCoordinator(2)
    void all[0].cluster.lock('x', forever)
    await world.advance(100)
    const restore = coordinator.cut([all[0].runtime])
    await world.advance(9_000)
    restore()
    all[0].cluster.lock('x', forever).catch(() => undefined)
    await world.advance(100)
    expect(await all[1].cluster.lock('x', () => 'ran', { timeoutMs: 100 })).toBe('ran')
  })
})

describe('when a process exits while it holds leases from a coordinator', () => {
  it('its lock, singleton and object move to other processes within 2 s', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deployWithCoordinator(5)
    const runs = new Runs()
    const [holder, waiter] = all
    const define = ({ cluster, name }: VirtualProcess) =>
      cluster.objects('room', { open: () => ({ where: () => name }) }).get('1')
    runs.add(holder)
    await define(holder).where()
    void holder.cluster.lock('x', forever)
    await world.advance(100)
    for (const each of all.slice(1)) runs.add(each)
    const room = define(waiter)
    const locking = waiter.cluster.lock('x', () => 'ran', { timeoutMs: 2_500 })
    await world.advance(500)
    void holder.exit()
    await world.advance(2_000)
    expect([runs.running, runs.overlaps]).toEqual([[all[4].name], 0])
    const before = world.now
    expect([await locking, await room.where()]).toEqual(['ran', waiter.name])
    expect(world.now - before).toBeLessThan(100)
  })

  it('the next process to start gets its lock at once, even if no other process was running', async () => {
    const { world, coordinator, all } = await deployWithCoordinator(1)
    void all[0].cluster.lock('x', forever)
    await world.advance(100)
    void all[0].exit()
    const { cluster } = await world.join({ coordinator, join: [] })
    expect(await cluster.lock('x', () => 'ran', { ifAvailable: true })).toBe('ran')
  })

  it('another process releases those leases before it leaves the cluster itself', async () => {
    const { world, coordinator, all } = await deployWithCoordinator(2)
    void all[0].cluster.lock('x', forever)
    await world.advance(2_000)
    await all[0].exit()
    const endedAt = world.now
    await all[1].stop()
    expect(world.now - endedAt).toBeGreaterThanOrEqual(1_000)
    expect(world.now - endedAt).toBeLessThan(2_000)
    const { cluster } = await world.join({ coordinator })
    expect(await cluster.lock('x', () => 'ran', { ifAvailable: true })).toBe('ran')
  })

  it('it releases its leases itself if the last other process has just left', async () => {
    const { world, coordinator, all } = await deployWithCoordinator(2)
    void all[0].cluster.lock('x', forever)
    await world.advance(7_000)
    await all[1].stop()
    await world.advance(200)
    await all[0].exit()
    const { cluster } = await world.join({ coordinator })
    expect(await cluster.lock('x', () => 'ran', { ifAvailable: true })).toBe('ran')
  })

  it('it does not release its leases itself if the coordinator lists another process that gossip cannot reach', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deployWithCoordinator(2)
    void all[0].cluster.lock('x', forever)
    world.partition([all[0]])
    await world.advance(30_000)
    expect(all[0].cluster.members).toHaveLength(1)
    const ran = all[1].cluster.lock('x', () => world.now)
    await all[0].exit(1_500)
    const endedAt = world.now
    expect(await ran).toBeGreaterThan(endedAt + 1_000)
  })

  it('its lease is left to expire if it called leave() while its lock callback was still running', async () => {
    const { world, all } = await deployWithCoordinator(2, { drainTimeoutMs: 1_000 })
    void all[0].cluster.lock('x', forever)
    await world.advance(100)
    await world.during(all[0].cluster.leave())
    const leftAt = world.now
    const waitedMs = await world.during(all[1].cluster.lock('x', () => world.now - leftAt))
    expect(waitedMs).toBeGreaterThan(5_000)
  })
})

it('a process that has many locks in constant use loses no lease while the cluster switches to a coordinator', {
  tags: 'simulation',
}, async () => {
  const { world } = await deploy(2)
  const process = await world.join({ coordinator: world.coordinator() })
  const { cluster } = process
  const leases: Lease[] = []
  cluster.singleton('s', (lease) => leases.push(lease) && untilAborted(lease))
  const open = (_id: string, lease: Lease) => ({ number: leases.push(lease) })
  await cluster.objects('o', { open, idleMs: 600_000 }).locate('1')
  const until = world.now + 12_000
  const takeTurns = async (_: unknown, index: number) => {
    const work = () => world.advance(20 + 3 * index)
    while (world.now < until) await cluster.lock(`l${index}`, work, { timeoutMs: 100 })
  }
  await world.during(Promise.all(Array.from({ length: 20 }, takeTurns)))
  expect(leases.map(({ signal }) => signal.aborted)).toEqual([false, false])
  expect(process.warnings).toEqual([])
})

it('claims stay fast while 200 contended locks poll a coordinator that is 30 ms away', {
  tags: 'simulation',
}, async () => {
  const { world, coordinator, all } = await deployWithCoordinator(3)
  coordinator.disturb(() => ({ delayMs: 15, answerDelayMs: 15 }))
  const until = world.now + 8_000
  const waits = { lock: [] as number[], claim: [] as number[] }
  const loops = all.flatMap(({ cluster }) =>
    Array.from({ length: 200 }, async (_, index) => {
      await world.advance(5 * index)
      while (world.now < until) {
        const calledAt = world.now
        const work = () => waits.lock.push(world.now - calledAt) && world.advance(1_000)
        await cluster.lock(`l${index}`, work)
      }
    }),
  )
  while (world.now < until) {
    const calledAt = world.now
    await all[0].cluster.claim(`job ${calledAt}`, anHour)
    waits.claim.push(world.now - calledAt)
    await world.advance(200)
  }
  await world.during(Promise.all(loops))
  expect(median(waits.lock)).toBeLessThan(2_400)
  expect(Math.max(...waits.claim)).toBeLessThan(150)
})

it.each([
  {
    fault: 'refuses',
    since: 'long',
    statement: { breaksConnection: true, delayMs: Infinity },
    agoMs: 6_000,
    mostMs: 100,
  },
  {
    fault: 'refuses',
    since: 'now',
    statement: { breaksConnection: true, delayMs: Infinity },
    agoMs: 0,
    mostMs: 100,
  },
  { fault: 'ignores', since: 'now', statement: { delayMs: Infinity }, agoMs: 0, mostMs: 1_500 },
])(
  'a singleton moves to a new process promptly even if the coordinator $fault all requests from a third process that also wants it (fault began: $since)',
  { tags: 'simulation' },
  async (given) => {
    const { world, coordinator, all } = await deployWithCoordinator(3)
    const runs = new Runs()
    const stop = runs.add(all[0])
    await world.advance(100)
    for (const each of all.slice(1)) runs.add(each)
    await world.advance(100)
    coordinator.disturb(({ runtime }) => (runtime === all[2].runtime ? given.statement : undefined))
    await world.advance(given.agoMs)
    await stop()
    await world.advance(given.mostMs)
    expect(runs.running).toEqual([all[1].name])
  },
)
