import { expect, it } from 'vitest'
import type { VirtualProcess } from '../../src/testing/virtual-process.ts'
import { anHour, codesOf, deploy, untilAborted } from './support.ts'

const small = { heapBytes: 4 * 2 ** 20 }
const shareOf = ({ cluster }: VirtualProcess) => cluster.stats().memory.shares.leases

it('claims take no room in the memory budget of a process', { tags: 'slow' }, async () => {
  const { world } = await deploy(0)
  const process = await world.join({}, small)
  for (let first = 0; first < 2_000; first += 100) {
    const keys = Array.from({ length: 100 }, (_, index) => `job ${first + index}`.padEnd(200, '.'))
    const results = await Promise.all(keys.map((key) => process.cluster.claim(key, anHour)))
    expect(results).not.toContain(false)
  }
  expect([shareOf(process).bytes, codesOf(process)]).toEqual([0, []])
})

it('a lock counts in the share `leases` only while it is held', async () => {
  const { all } = await deploy(1)
  expect(await all[0].cluster.lock('job', () => shareOf(all[0]).bytes)).toBeGreaterThan(0)
  expect(shareOf(all[0]).bytes).toBe(0)
})

it('a singleton counts in the share `leases` until it is stopped, even while it waits', async () => {
  const { world, all } = await deploy(1, { minimum: 2 })
  const stop = all[0].cluster.singleton('outbox', untilAborted)
  expect(shareOf(all[0]).bytes).toBeGreaterThan(0)
  await world.during(stop())
  await world.advance(1_000)
  expect(shareOf(all[0]).bytes).toBe(0)
})
