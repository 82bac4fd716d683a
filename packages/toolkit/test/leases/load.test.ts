// @module-tag simulation
import { describe, expect, it, vi } from 'vitest'
import { Leasing } from '../../src/leases/leasing.ts'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'
import { anHour, deploy, Runs, untilAborted, winners } from './support.ts'

describe.each([
  [3, 300],
  [5, 300],
])('%i processes with a network delay of %i ms', (count, delayMs) => {
  async function slow() {
    const deployed = await deploy(count)
    deployed.world.network.change({ delayMs: [delayMs, delayMs + 5] })
    return deployed
  }

  it('get exactly one winner when they all claim the same key at once', async () => {
    const { all } = await slow()
    const keys = ['a', 'b', 'c']
    for (const key of keys) expect(await winners(all, key, { ttlMs: 5_000 })).toBe(1)
    expect(all.flatMap(({ warnings }) => warnings)).toEqual([])
  })

  it('grant a free lock to exactly one process when all request it with ifAvailable', async () => {
    const { world, all } = await slow()
    const work = () => world.advance(2_000).then(() => 'ran')
    for (const name of ['a', 'b']) {
      const calls = all.map(({ cluster }) => cluster.lock(name, work, { ifAvailable: true }))
      expect((await Promise.all(calls)).filter(Boolean)).toEqual(['ran'])
    }
  })

  it('each get a contended lock in turn', async () => {
    const { all } = await slow()
    const calls = all.map(({ cluster, name }) =>
      cluster.lock('job', () => name, { timeoutMs: 25_000 }),
    )
    expect(await Promise.all(calls)).toEqual(all.map(({ name }) => name))
  })
})

it('a new process keeps joining past bootstrapTimeoutMs while it is still copying maps', async () => {
  const { world, all } = await deploy(1)
  const map = all[0].cluster.map('large')
  await Promise.all(Array.from({ length: 300 }, (_, key) => map.set(`${key}`, 'x'.repeat(30_000))))
  world.network.change({ delayMs: [100, 100] })
  const since = world.now
  const next = await world.join({ bootstrapTimeoutMs: 4_000 })
  await next.cluster.ready({ members: 2 })
  expect(world.now - since).toBeGreaterThan(4_000)
  expect([next.cluster.map('large').size, next.warnings]).toEqual([map.size, []])
})

it('a singleton keeps running during a rolling deploy on a slow network', async () => {
  const { world, all } = await deploy(3)
  expect(await winners(all, 'old')).toBe(1)
  await world.advance(2_000)
  const next = [await world.join(), await world.join(), await world.join()]
  const runs = new Runs()
  runs.add(next[0])
  await world.advance(1_000)
  world.network.change({ delayMs: [100, 100] })
  for (const each of all) await each.stop()
  expect(await winners(next, 'old')).toBe(0)
  expect([runs.started.length, runs.running.length]).toEqual([1, 1])
})

describe('a backlog of claims', () => {
  const burst = ({ cluster }: VirtualProcess) =>
    Promise.all(Array.from({ length: 2_000 }, (_, index) => cluster.claim(`job ${index}`, anHour)))

  it('does not make a later claim wait beyond its timeout', async () => {
    const { world, all } = await deploy(2)
    world.network.change({ delayMs: [100, 100] })
    const backlog = burst(all[1])
    const since = world.now
    expect(await all[1].cluster.claim('late', { ...anHour, timeoutMs: 500 })).toBe(false)
    expect(world.now - since).toBeLessThan(1_000)
    expect(await backlog).not.toContain(false)
  })

  it('is not retried claim by claim while the cluster has too few processes to decide', async () => {
    const { world, all } = await deploy(1, { minimum: 2 })
    const attempts = vi.spyOn(all[0].node.use(Leasing).backend, 'obstacle', 'get')
    const backlog = burst(all[0])
    await world.advance(1_000)
    expect(attempts.mock.calls.length).toBeLessThan(4_000)
    await world.join({ minimum: 2 })
    expect(await backlog).not.toContain(false)
  })
})

it('a new process does not win an existing claim while its winner is blocked', async () => {
  const { world, all } = await deploy(1)
  expect(await winners(all, 'old')).toBe(1)
  world.network.change({ delayMs: [20, 20] })
  const next = world.start()
  while (next.node.view.joined.length === 0) await world.advance(10)
  all[0].block(8_000)
  expect([await winners([next], 'old'), await winners([next], 'new')]).toEqual([0, 1])
})

it('renewing 1,000 leases causes about as much traffic as renewing one', async () => {
  const { world, all } = await deploy(4)
  const { cluster } = all[3]
  const bytesPerSecond = async () => {
    await world.advance(2_000)
    const { bytes } = all[3].traffic
    await world.advance(5_000)
    return (all[3].traffic.bytes - bytes) / 5
  }
  const hold = (index) => cluster.lock(`job ${index}`, untilAborted).catch(() => undefined)
  void hold(0)
  const withOne = await bytesPerSecond()
  for (let index = 1; index < 1_000; index++) void hold(index)
  expect(await bytesPerSecond()).toBeLessThan(1.2 * withOne)
  expect(cluster.stats().locks).toMatchObject({ held: 1_000, lost: 0 })
})

it('every process of an idle cluster sends under 2 kB in 10 s', async () => {
  const { world, all } = await deploy(9)
  await winners(all, 'report')
  await world.advance(5_000)
  const before = all.map(({ traffic }) => traffic.bytes)
  await world.advance(10_000)
  const sent = all.map(({ traffic }, index) => traffic.bytes - before[index])
  expect(Math.max(...sent)).toBeLessThan(2_000)
})
