import { describe, expect, it, vi } from 'vitest'
import type { Lease } from '../../src/index.ts'
import { Leasing } from '../../src/leases/leasing.ts'
import { NEWCOMER_WAIT, STORE } from '../../src/leases/peers/protocol.ts'
import { StoreUse } from '../../src/runtime/member/messages.ts'
import type { Deployment } from '../../src/testing/deployment.ts'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'
import {
  anHour,
  codesOf,
  deploy,
  deployWithCoordinator,
  filterLinks,
  forever,
  Runs,
  recoveriesOf,
} from './support.ts'

function cutLinks(process: VirtualProcess) {
  process.machine.forgetConnections()
  return filterLinks(process)
}

const hold = ({ cluster }: VirtualProcess) =>
  new Promise<Lease>((got) => {
    cluster.lock('x', (held) => [got(held), forever()][1]).catch(() => undefined)
  })

/** Says whether the lease had ended when the process got the lock, or why it did not get it. */
const takeOver = ({ cluster }: VirtualProcess, { signal }: Lease, timeoutMs: number) =>
  cluster
    .lock('x', () => (signal.aborted ? 'alone' : 'shared'), { timeoutMs })
    .catch(({ code }) => code)

const impatient = { bootstrapTimeoutMs: 5_000 }

describe('in a cluster that uses a coordinator, a new process that has no coordinator configured', () => {
  /** The holder blocks when the newcomer has heard of it, but it has not heard of the newcomer. */
  async function joinBeside(world: Deployment, holder: VirtualProcess, blockMs: number) {
    const newcomer = world.start()
    while (newcomer.node.state.instanceOf(holder.name) === undefined) await world.advance(0.1)
    holder.block(blockMs)
    await world.during(newcomer.started)
    return newcomer
  }

  it.each([
    { holder: 'is idle', blockMs: 0, answerDelayMs: 0 },
    { holder: 'is blocked', blockMs: 2_000, answerDelayMs: 0 },
    { holder: 'awaits its grant', blockMs: 0, answerDelayMs: 2_500 },
  ])(
    'never holds a lock at the same time as an existing holder that $holder',
    { tags: 'simulation' },
    async ({ blockMs, answerDelayMs }) => {
      const { world, coordinator, all } = await deployWithCoordinator(3)
      const end = coordinator.disturb(() => ({ answerDelayMs }))
      const events: string[] = []
      const work = async () => {
        events.push('begins')
        await world.advance(10_000)
        events.push('ends')
      }
      const holding = all[2].cluster.lock('x', work)
      await world.advance(10)
      end()
      const { cluster } = await joinBeside(world, all[2], blockMs)
      await world.during(Promise.all([holding, cluster.lock('x', work)]))
      expect(events).toEqual(['begins', 'ends', 'begins', 'ends'])
    },
  )

  function rejectAll(holder: VirtualProcess, world: Deployment) {
    holder.machine.rejects = 'all'
    const heal = world.partition([holder])
    return () => {
      holder.machine.rejects = undefined
      heal()
    }
  }

  it('never holds a lock at the same time as an existing holder that only seems to have crashed', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deployWithCoordinator(3)
    const events: string[] = []
    const work = async () => {
      events.push('begins')
      await world.advance(10_000)
      events.push('ends')
    }
    const holding = all[2].cluster.lock('x', work)
    await world.advance(10)
    world.after(3_400, rejectAll(all[2], world))
    const newcomer = world.start()
    world.after(20, () => all[2].machine.resetConnections())
    await world.during(newcomer.started)
    await world.during(Promise.all([holding, newcomer.cluster.lock('x', work)]))
    expect(events).toEqual(['begins', 'ends', 'begins', 'ends'])
  })

  const hearOldGoodbye = ({ node }: VirtualProcess, name: string) =>
    node.membership.receive({ type: 'absent', name, how: 'left' })

  it('keeps waiting for a lock holder even if it receives a leave announcement from an earlier process that had the same name as the holder', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deployWithCoordinator(3)
    await hold(all[2])
    // The block outlasts the newcomer's start, which may wait for the holder to speak.
    const newcomer = await joinBeside(world, all[2], 6_000)
    await world.advance(500)
    hearOldGoodbye(newcomer, all[2].name)
    expect(newcomer.node.use(Leasing).backend.gate.obstacle).toContain(all[2].name)
  })

  it('is told to wait for every running process, even one whose name appears in an old leave announcement, but not for a process that really left', {
    tags: 'simulation',
  }, async () => {
    const { all } = await deployWithCoordinator(3)
    const announcedWait = ({ node, name }) => {
      node.membership.present.emit({ name: 'newcomer', storeUse: StoreUse.peers, linkPort: 0 })
      return node.state.get(name, NEWCOMER_WAIT)
    }
    await all[1].stop()
    expect(announcedWait(all[0])).toBeUndefined()
    hearOldGoodbye(all[0], all[2].name)
    expect(announcedWait(all[0])).toBeGreaterThan(10_000)
  })

  it('never holds a lock at the same time as a suspected holder that it has never met, and tells later processes to wait for that holder too', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deployWithCoordinator(3)
    const lease = await hold(all[2])
    const heal = world.partition([all[2]])
    const suspects = ({ node }) => new Promise((resolve) => node.membership.suspicions.add(resolve))
    await world.during(Promise.all([suspects(all[0]), suspects(all[1])]))
    world.after(2_500, heal)
    const newcomer = await world.join()
    const { membership, state } = newcomer.node
    expect(membership.get(all[2].name)).toBeUndefined()
    expect(state.get(newcomer.name, NEWCOMER_WAIT)).toBeGreaterThan(10_000)
    expect(await takeOver(newcomer, lease, 40_000)).not.toBe('shared')
    await world.advance(40_000)
    expect(state.get(newcomer.name, NEWCOMER_WAIT)).toBeUndefined()
    expect(await newcomer.cluster.lock('y', () => 'ran', { timeoutMs: 1_000 })).toBe('ran')
  })

  it.each([0, 60_000])(
    'never holds a lock at the same time as a holder that was cut off by a network split %i ms earlier, if `minimum` is set',
    { tags: 'simulation' },
    async (beforeMs) => {
      const { world } = await deploy(0)
      const options = { minimum: 3, coordinator: world.coordinator() }
      const all = [1, 2, 3, 4].map(() => world.start(options))
      await world.advance(10_000)
      const lease = await hold(all[3])
      world.partition([all[3]])
      await world.advance(beforeMs)
      expect(lease.signal.aborted).toBe(false)
      const newcomer = await world.join({ minimum: 3 })
      expect(await takeOver(newcomer, lease, 60_000)).toBe('alone')
    },
  )

  it('never holds a lock at the same time as a holder behind a network split, even after every process that saw the split was replaced', {
    tags: 'simulation',
  }, async () => {
    const { world } = await deploy(0)
    const options = { minimum: 3, coordinator: world.coordinator() }
    const [holder, ...witnesses] = [1, 2, 3, 4].map(() => world.start(options))
    await world.advance(10_000)
    const lease = await hold(holder)
    world.drop((from, to) => from === holder || to === holder)
    await world.advance(60_000)
    for (const each of witnesses) {
      await world.join(options)
      await each.stop()
    }
    await world.advance(60_000)
    expect(lease.signal.aborted).toBe(false)
    const newcomer = await world.join({ minimum: 3 })
    expect(await takeOver(newcomer, lease, 60_000)).toBe('alone')
  })

  it.each([
    [true, 'stop'],
    [false, 'stop'],
    [false, 'exit'],
  ])(
    "is recorded in the coordinator's database by a leaving process, which warns if the write fails (database up: %s, ended by %s)",
    { tags: 'simulation' },
    async (isUp, end) => {
      const { world, coordinator, all } = await deployWithCoordinator(1)
      if (!isUp) coordinator.cut()
      await world.join()
      await world.advance(1_000)
      await all[0][end]()
      expect(all[0].warnings.some((text) => text.includes('could not tell'))).toBe(!isUp)
    },
  )

  it('never holds a lock at the same time as a holder whose links stay cut', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deployWithCoordinator(3)
    await all[0].cluster.claim('job', anHour)
    const lease = await hold(all[2])
    const heal = cutLinks(all[2])
    const newcomer = await world.join({ minimum: 3 })
    expect(await takeOver(newcomer, lease, 90_000)).toBe('alone')
    heal()
    expect(await newcomer.cluster.lock('y', () => 'ran')).toBe('ran')
  })

  it('never holds a lock at the same time as another process, even if it has no link to any process that uses the coordinator', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deployWithCoordinator(1)
    const lease = await hold(all[0])
    filterLinks(all[0])
    const newcomers = [1, 2].map(() => world.start({ ...impatient, minimum: 2 }))
    await world.during(newcomers[0].started)
    expect(await takeOver(newcomers[0], lease, 90_000)).toBe('alone')
  })

  it("is recorded in the coordinator's database even if it is still joining when the last other process leaves", async () => {
    const { world, all } = await deployWithCoordinator(1)
    const { agreement } = all[0].node.use(Leasing).backend.coordinator
    const newcomer = world.start()
    vi.spyOn(newcomer.node, 'becomeReady').mockReturnValue()
    await world.advance(1_000)
    expect(agreement.record.isEstablished).toBe(true)
    await all[0].stop()
    expect(agreement.record.isEstablished).toBe(false)
  })

  it('keeps its lock when a process that uses the coordinator joins later, even if it never had a link to the earlier processes', {
    tags: 'simulation',
  }, async () => {
    const { world, coordinator, all } = await deployWithCoordinator(1)
    filterLinks(all[0])
    const newcomer = await world.join(impatient)
    await all[0].stop()
    const lease = await world.during(hold(newcomer))
    newcomer.pause(3_000)
    const returning = world.start({ coordinator })
    await world.during(returning.started)
    expect(await takeOver(returning, lease, 20_000)).toBe('ERR_TIMEOUT')
  })

  it('does not make the other processes lose their leases if it has no link to them', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deployWithCoordinator(3)
    const lease = await hold(all[0])
    const newcomer = world.start(impatient)
    filterLinks(newcomer)
    await world.during(newcomer.started)
    expect(await takeOver(newcomer, lease, 45_000)).toBe('ERR_TIMEOUT')
    expect([lease.signal.aborted, await all[1].cluster.claim('job', anHour)]).toEqual([false, true])
  })

  it.each([
    { holder: 'is blocked', stall: (holder) => holder.block(200_000) },
    {
      holder: 'is paused',
      stall: (holder, world) => world.after(500, () => holder.pause(200_000)),
    },
  ])(
    "waits until a long lease has fully expired if the lease's holder $holder",
    { tags: 'simulation' },
    async ({ stall }) => {
      const { world, coordinator } = await deployWithCoordinator(2)
      const holder = await world.join({ coordinator, leaseMs: 60_000 })
      const lease = await hold(holder)
      filterLinks(holder)
      stall(holder, world)
      const newcomer = await world.join()
      expect(await takeOver(newcomer, lease, 100_000)).toBe('alone')
    },
  )

  it('gets a lock only after its holder is aborted, if the holder registered a long lease with the peers and was then cut off', {
    tags: 'simulation',
  }, async () => {
    const { world, coordinator, all } = await deployWithCoordinator(3, {}, 40_000)
    const lease = await hold(all[2])
    // It registers the lease with the peers, but no renewal succeeds and shortens it.
    coordinator.cut([all[2].runtime])
    const newcomer = await world.join()
    await world.advance(2_000)
    cutLinks(all[2])
    expect(await takeOver(newcomer, lease, 60_000)).toBe('alone')
  })

  it('does not make a holder lose its lease when a third process polls for the same lock and briefly reserves it with the peers', {
    tags: 'simulation',
  }, async () => {
    const { world, coordinator, all } = await deployWithCoordinator(3)
    const lease = await hold(all[2])
    // Whoever polls reserves the name at the peers until the coordinator has refused it.
    coordinator.disturb(({ kind }) => ({ answerDelayMs: kind === 'acquire' ? 1_500 : 0 }))
    const [poller, , holder] = all.map(({ node }) => node.use(Leasing))
    const late = vi.spyOn(holder.leases, 'renew').mockResolvedValue()
    await world.join()
    void poller.leases.acquire(['hearsay:lock:x'])
    world.after(500, () => late.mockRestore())
    await world.advance(10_000)
    expect(lease.signal.aborted).toBe(false)
  })

  it('reports in health() that it is waiting for a blocked holder', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deployWithCoordinator(4)
    await hold(all[3])
    const newcomer = await joinBeside(world, all[3], 60_000)
    await world.advance(3_000)
    const { reasons } = newcomer.cluster.health()
    const message = expect.stringContaining(`${all[3].name} may hold leases`)
    expect(reasons).toContainEqual({ code: 'coordinator-mixed', message })
    await newcomer.cluster.lock('y', () => undefined)
    expect(codesOf(newcomer)).not.toContain('coordinator-mixed')
  })

  it('does not cause another process to report a coordinator outage when that process has only lost the links to its peers', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deployWithCoordinator(3)
    await world.join()
    await world.advance(2_000)
    cutLinks(all[2])
    await all[2].cluster.claim('job', { ttlMs: 60_000, timeoutMs: 8_000 })
    expect(codesOf(all[2])).toEqual(expect.arrayContaining(['no-quorum', 'coordinator-mixed']))
    expect(codesOf(all[2])).not.toContain('coordinator-unavailable')
  })

  it('gets a lock within a second in a healthy cluster', { tags: 'simulation' }, async () => {
    const { world, all } = await deployWithCoordinator(3)
    const lease = await hold(all[2])
    const { cluster } = await world.join()
    expect(await cluster.lock('y', () => lease.signal.aborted, { timeoutMs: 1_000 })).toBe(false)
  })

  it.each([4_000, 4_500, 5_000, 5_500, 6_000, 6_500])(
    'does not make a holder lose its lease when it joins %i ms after the cluster has switched to the coordinator',
    { tags: 'simulation' },
    async (afterMs) => {
      const { world, all } = await deploy(1)
      const holder = await world.join({ coordinator: world.coordinator() })
      const runs = new Runs()
      runs.add(holder)
      await world.advance(1_000)
      await world.during(all[0].cluster.leave())
      while (holder.node.state.get(holder.name, STORE) !== 'coordinator') await world.advance(10)
      await world.advance(afterMs)
      await world.join()
      await world.advance(2_000)
      expect([runs.started.length, runs.running.length]).toEqual([1, 1])
    },
  )

  it('does not wait forever for a blocked holder', { tags: 'simulation' }, async () => {
    const { world, all } = await deployWithCoordinator(3)
    all[2].cluster.lock('x', forever).catch(() => undefined)
    await world.advance(10)
    const { cluster } = await joinBeside(world, all[2], 60_000)
    expect(await cluster.lock('x', () => 'ran', { timeoutMs: 45_000 })).toBe('ran')
  })
})

// Once the sleeper is back, the holder needs its lease from the peers too. If the sleeper makes up
// the minimum again, the peers grant nothing for 6 s. The holder relies on its last renewal at the
// coordinator for 7.2 s, so the age of that renewal decides whether the lease outlasts the wait.
it.each([
  { staying: 2, renewedMs: 1_500, outcome: 'ERR_TIMEOUT' },
  { staying: 1, renewedMs: 500, outcome: 'ERR_TIMEOUT' },
  { staying: 1, renewedMs: 1_500, outcome: 'alone' },
])(
  'a process that was paused while the cluster switched to a coordinator does not win its claims or locks a second time (other processes: $staying, last renewal: $renewedMs ms ago)',
  { tags: 'simulation' },
  async ({ staying, renewedMs, outcome }) => {
    const { world } = await deploy(0)
    const old = [1, 2, 3].map(() => world.start({ minimum: 2 }))
    await world.advance(10_000)
    const [sleeper, ...others] = old
    const options = { minimum: 2, coordinator: world.coordinator() }
    sleeper.pause(60_000)
    // The holder renews every 2 s from its grant, so one renewal is due `renewedMs` before the wake.
    const timeToLock = new Promise<void>((resolve) => world.after(40_000 - renewedMs, resolve))
    const winner = await world.join(options)
    const second = await world.join(options)
    for (const each of others) await each.stop()
    await world.during(timeToLock)
    expect(await winner.cluster.claim('job', anHour)).toBe(true)
    const lease = await hold(winner)
    if (staying === 1) await second.stop()
    await world.during(sleeper.turn())
    const tries = [sleeper.cluster.claim('job', anHour), takeOver(sleeper, lease, 30_000)]
    expect(await world.during(Promise.all(tries))).toEqual([false, outcome])
    expect(lease.signal.aborted).toBe(outcome === 'alone')
    expect(sleeper.warnings).toContainEqual(expect.stringContaining('Set HEARSAY_COORDINATOR'))
    expect(await sleeper.cluster.lock('y', () => 'ran')).toBe('ran')
  },
)

describe('in a cluster without a coordinator, a new process that has a coordinator configured', () => {
  it.each([
    { end: 'crash', warnings: 1 },
    { end: 'stop', warnings: 0 },
  ])(
    'decides claims after the old process has ended, and does not wait for a recovery from lost acceptors (warnings: $warnings, ended by: $end)',
    { tags: 'simulation' },
    async ({ end, warnings }) => {
      const { world, all } = await deploy(1)
      const newcomer = await world.join({ coordinator: world.coordinator() })
      const { succession } = newcomer.node.use(Leasing).driver.machine
      // The newcomer sees a crash only once it has its watch on the old process.
      await world.advance(2_000)
      const late = vi.spyOn(succession, 'advance').mockReturnValue()
      await all[0][end]()
      await world.advance(30_000)
      expect(await newcomer.cluster.claim('job', anHour)).toBe(true)
      late.mockRestore()
      await world.advance(10_000)
      expect(recoveriesOf(newcomer)).toHaveLength(warnings)
    },
  )

  it.each([0, 2])(
    'waits for a long lease to expire when its holder is on the other side of a network split (%i processes replaced)',
    { tags: 'simulation' },
    async (replaced) => {
      const { world } = await deploy(0)
      const holder = world.start({ minimum: 2, leaseMs: 60_000 })
      const options = { minimum: 2, coordinator: world.coordinator() }
      const others = [1, 2].map(() => world.start(options))
      await world.advance(10_000)
      const lease = await world.during(hold(holder))
      world.drop((from, to) => from === holder || to === holder)
      await world.advance(12_000)
      for (const each of others.slice(0, replaced)) {
        others.push(await world.join(options))
        await each.stop()
      }
      expect(lease.signal.aborted).toBe(false)
      expect(await takeOver(others.at(-1), lease, 90_000)).toBe('alone')
    },
  )

  it('does not win a claim that the peers had given to another process, even if that claim expired while the call waited', async () => {
    const { world, all } = await deploy(1)
    const coordinator = world.coordinator()
    const newcomer = await world.join({ coordinator })
    const restore = coordinator.cut()
    const options = { ttlMs: 2_000, timeoutMs: 60_000 }
    expect(await all[0].cluster.claim('job', options)).toBe(true)
    const claiming = newcomer.cluster.claim('job', options)
    await world.advance(3_000)
    await all[0].stop()
    await world.advance(10_000)
    restore()
    expect([await claiming, newcomer.cluster.stats().claims.lost]).toEqual([false, 1])
  })

  it('wins no claim or lock while it has no link to the existing processes', {
    tags: 'simulation',
  }, async () => {
    const { world, all } = await deploy(2)
    const lease = await hold(all[0])
    await all[0].cluster.claim('job', anHour)
    const newcomer = world.start({ ...impatient, coordinator: world.coordinator() })
    const heal = filterLinks(newcomer)
    await world.during(newcomer.started)
    const claiming = newcomer.cluster.claim('job', anHour)
    expect(await takeOver(newcomer, lease, 45_000)).toBe('ERR_TIMEOUT')
    heal()
    expect([await claiming, lease.signal.aborted]).toEqual([false, false])
    expect(await newcomer.cluster.lock('y', () => 'ran')).toBe('ran')
  })
})

it('a holder keeps its lease during a switch, although the database takes 1.9 s for each statement', async () => {
  const { world } = await deploy(1)
  const coordinator = world.coordinator()
  const holder = await world.join({ coordinator })
  await world.advance(3_000)
  const { signal } = await world.during(hold(holder))
  coordinator.disturb(() => ({ delayMs: 950, answerDelayMs: 950 }))
  for (let second = 0; second < 15; second++) {
    holder.cluster.claim(`report ${second}`, anHour).catch(() => undefined)
    await world.advance(1_000)
  }
  expect(signal.aborted).toBe(false)
})
