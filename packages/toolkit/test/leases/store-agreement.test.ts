import { describe, expect, it } from 'vitest'
import type { JoinClusterOptions } from '../../src/index.ts'
import type { VirtualCoordinator } from '../../src/testing/virtual-coordinator.ts'
import { anHour, codesOf, deploy, LINK_PORT, Runs, winners } from './support.ts'

const recordOf = ({ records }: VirtualCoordinator) => records.get('test')

/** A web process, and a task that reaches the engine but not the web process. */
async function cutOffTask(options: JoinClusterOptions = {}) {
  const { world } = await deploy(0)
  const coordinator = world.coordinator()
  const web = await world.join({ coordinator })
  world.partition([web])
  const startedAt = world.now
  const task = world.start({ coordinator, ...options })
  await world.during(task.started)
  return { world, web, task, startedAt }
}

describe('a process that has a coordinator but cannot reach the other members', () => {
  it('decides claims and locks within a second, while it is still joining', async () => {
    const { world, web, task, startedAt } = await cutOffTask()
    expect(await winners([task], 'report')).toBe(1)
    expect(await task.cluster.lock('import', () => 'ran')).toBe('ran')
    expect(world.now - startedAt).toBeLessThan(1_000)
    expect([task.cluster.health().status, await winners([web], 'report')]).toEqual(['joining', 0])
  })

  it.each([1, 2])(
    'is not delayed by a killed process that the coordinator still lists (%i processes listed)',
    async (count) => {
      const { world } = await deploy(0)
      const coordinator = world.coordinator()
      const killed = await world.join({ coordinator })
      if (count === 2) await world.join({ coordinator })
      killed.powerOff()
      const startedAt = world.now
      const script = await world.join({ coordinator })
      expect(await script.cluster.claim('import', anHour)).toBe(true)
      expect(world.now - startedAt).toBeLessThan(1_000)
    },
  )

  it('decides claims within a second if only the link port is closed', async () => {
    const { world } = await deploy(0)
    const coordinator = world.coordinator()
    const web = await world.join({ coordinator })
    web.machine.filteredPorts.add(LINK_PORT)
    const [startedAt, task] = [world.now, world.start({ coordinator })]
    task.machine.filteredPorts.add(LINK_PORT)
    await world.during(task.started)
    expect([await winners([task], 'report'), task.cluster.health().ready]).toEqual([1, false])
    expect(world.now - startedAt).toBeLessThan(1_000)
  })

  it('still wins no claim while fewer than `minimum` processes are present', async () => {
    const { task } = await cutOffTask({ minimum: 2 })
    expect(await task.cluster.claim('report', { ...anHour, timeoutMs: 5_000 })).toBe(false)
    expect(task.warnings).toContainEqual(expect.stringMatching(/"report".*Only 1 of the 2/))
  })

  it('wins claims when it has `join: []` and peer discovery fails, but does not mark the coordinator as the only lease store', async () => {
    const { world } = await deploy(0)
    const coordinator = world.coordinator()
    const connect: typeof coordinator.connect = async (context) => {
      const connection = await coordinator.connect(context)
      const lookup = () => Promise.reject(new Error('No Service selects this pod.'))
      return { ...connection, discovery: { description: 'the engine', lookup } }
    }
    const job = await world.join({ coordinator: { name: 'the engine', connect }, join: [] })
    expect([await winners([job], 'report'), codesOf(job)]).toEqual([1, []])
    expect(recordOf(coordinator)?.isEstablished).toBe(false)
  })

  it('waits for the other members before it decides a claim if a deploy is adding the coordinator', {
    tags: 'slow',
  }, async () => {
    const { world, all } = await deploy(1)
    const coordinator = world.coordinator()
    const [old] = all
    expect(await winners([old], 'report')).toBe(1)
    const met = await world.join({ coordinator })
    const heal = world.partition([old, met])
    const cutOff = await world.join({ coordinator })
    world.after(10_000, heal)
    expect(await winners([cutOff], 'report')).toBe(0)
    expect(recordOf(coordinator)?.isEstablished).toBe(false)
    await old.stop()
    await world.advance(10_000)
    expect(recordOf(coordinator)?.isEstablished).toBe(true)
  })

  it('decides claims as soon as another process has marked the coordinator as the only lease store', async () => {
    const { world, all } = await deploy(1)
    all[0].powerOff()
    const coordinator = world.coordinator()
    const task = await world.join({ coordinator, join: [all[0].machine.host] })
    world.partition([task])
    await world.join({ coordinator, bootstrapTimeoutMs: 0 })
    expect(await task.cluster.claim('report', { ...anHour, timeoutMs: 2_000 })).toBe(true)
  })
})

describe('processes with different coordinator stores', () => {
  async function twoStores() {
    const { world } = await deploy(0)
    return { world, one: world.coordinator(), two: world.coordinator() }
  }

  it('never both win the same claim or singleton, and each reports the two stores in health()', {
    tags: 'slow',
  }, async () => {
    const { world, one, two } = await twoStores()
    const runs = new Runs()
    const web = await world.join({ coordinator: two })
    runs.add(web)
    expect(await winners([web], 'before')).toBe(1)
    const worker = await world.join({ coordinator: one })
    runs.add(worker)
    const both = [web, worker]
    expect([await winners(both, 'before'), await winners(both, 'after')]).toEqual([0, 1])
    await expect(worker.cluster.lock('import', () => 1, { timeoutMs: 9_000 })).rejects.toThrow(
      'this process wins no claim',
    )
    expect(worker.cluster.stats().claims.undecided).toBe(2)
    for (const each of both) {
      const [{ code, message }] = each.cluster.health().reasons
      expect([code, each.warnings[0]]).toEqual(['coordinator-differs', message])
      for (const store of [one, two]) expect(message).toContain(`(store ${recordOf(store)?.id})`)
    }
    // The store that decides stays the same, although the worker becomes the oldest process.
    const next = await world.join({ coordinator: two })
    await web.stop()
    await world.advance(20_000)
    expect([await winners([next, worker], 'after'), runs.running]).toEqual([0, []])
    await next.stop()
    await world.advance(20_000)
    expect([await winners([worker], 'alone'), codesOf(worker)]).toEqual([1, []])
    expect([runs.running, runs.overlaps]).toEqual([[worker.name], 0])
  })

  it.each([false, true])(
    'never both win the same claim or singleton, even without a link between them (store used before: %s)',
    { tags: 'slow' },
    async (isUsed) => {
      const { world, one, two } = await twoStores()
      if (isUsed) await (await world.join({ coordinator: two })).stop()
      const runs = new Runs()
      const web = await world.join({ coordinator: one })
      runs.add(web)
      web.machine.filteredPorts.add(LINK_PORT)
      const worker = world.start({ coordinator: two, bootstrapTimeoutMs: 5_000 })
      worker.machine.filteredPorts.add(LINK_PORT)
      await world.during(worker.started)
      runs.add(worker)
      await world.advance(30_000)
      expect([await winners([web, worker], 'report'), runs.running]).toEqual([1, [web.name]])
      await web.stop()
      await world.advance(20_000)
      expect([runs.running, runs.overlaps]).toEqual([[worker.name], 0])
    },
  )

  it.each([false, true])(
    'give a claim one winner after starting together (stores down at first: %s)',
    { tags: 'slow' },
    async (isAway) => {
      const { world, one, two } = await twoStores()
      if (isAway) for (const store of [one, two]) world.after(10_000, store.cut())
      const all = [one, two, one, two].map((coordinator) =>
        world.start({ coordinator, bootstrapTimeoutMs: 5_000 }),
      )
      await world.during(Promise.all(all.map(({ started }) => started)))
      expect(await winners(all, 'report')).toBe(1)
    },
  )

  it('report no conflict if they really share one store, and only its identity record was deleted and recreated', async () => {
    const { world, one } = await twoStores()
    const web = await world.join({ coordinator: one })
    one.records.clear()
    const worker = await world.join({ coordinator: one })
    await world.advance(100)
    expect([...codesOf(web), ...codesOf(worker), await winners([worker], 'report')]).toEqual([1])
  })
})

// To the newcomer, the former store looks as if it were merely cut off from other users of that store.
describe('when an earlier deploy removed the coordinator without recording that in the store, a new process that has a coordinator', () => {
  it.each([
    ['waits for the other process if it uses an empty store', true, 0],
    [
      'wins a claim a second time if it reuses the old store, which is a documented limitation',
      false,
      1,
    ],
  ])('%s', { tags: 'slow' }, async (_, isEmpty, wins) => {
    const { world } = await deploy(0)
    const former = world.coordinator()
    const user = await world.join({ coordinator: former })
    await world.advance(10_000)
    await user.stop()
    const other = await world.join()
    expect(await winners([other], 'report')).toBe(1)
    world.after(3_000, world.partition([other]))
    const newcomer = await world.join({ coordinator: isEmpty ? world.coordinator() : former })
    expect(await winners([newcomer], 'report')).toBe(wins)
    expect(newcomer.cluster.stats().claims.undecided).toBe(1 - wins)
  })
})
