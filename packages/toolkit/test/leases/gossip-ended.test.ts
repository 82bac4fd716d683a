// @module-tag simulation
import { beforeEach, describe, expect, it, type MockInstance, vi } from 'vitest'
import { VirtualRuntime } from '../../src/runtime/virtual/runtime.ts'
import { anHour, codesOf, deploy, deployWithCoordinator, Runs } from './support.ts'

let starts: MockInstance
beforeEach(() => {
  starts = vi.spyOn(VirtualRuntime.prototype, 'startMember')
  return () => starts.mockRestore()
})

function endGossip({ runtime }) {
  const [receive] = starts.mock.calls[starts.mock.contexts.indexOf(runtime)]
  runtime.memberThread.end()
  receive({ type: 'not-opened', reason: 'out of memory' })
}

describe('a process whose gossip thread has ended', () => {
  it('is degraded, and names only that cause', async () => {
    const { world, all } = await deploy(2)
    endGossip(all[0])
    await world.advance(60_000)
    expect(all[0].cluster.health().status).toBe('degraded')
    expect(codesOf(all[0])).toEqual(['gossip-ended'])
  })

  it('still wins claims at the default store', async () => {
    const { world, all } = await deploy(1)
    endGossip(all[0])
    expect(await world.during(all[0].cluster.claim('job', anHour))).toBe(true)
  })

  it('passes a lock on to a call that was already waiting', async () => {
    const { world, all } = await deploy(1)
    const next = vi.fn()
    const first = () => world.advance(5_000)
    void Promise.allSettled([first, next].map((work) => all[0].cluster.lock('x', work)))
    await world.advance(1_000)
    endGossip(all[0])
    await world.advance(30_000)
    expect(next).toHaveBeenCalledOnce()
  })

  it.each([1, 2, 3])(
    'keeps its singleton and lets the others win claims, as the oldest of %i',
    async (count) => {
      const { world, all } = await deploy(count)
      const runs = new Runs()
      for (const each of all) runs.add(each)
      await world.advance(3_000)
      endGossip(all[0])
      const newcomer = await world.join()
      runs.add(newcomer)
      await world.advance(60_000)
      expect(runs.running).toEqual([all[0].name])
      expect(runs.overlaps).toBe(0)
      expect(await world.during(newcomer.cluster.claim('job', anHour))).toBe(true)
    },
  )

  it('still wins claims at a coordinator', async () => {
    const { world, all } = await deployWithCoordinator(1)
    await world.advance(30_000)
    endGossip(all[0])
    await world.advance(60_000)
    expect(await world.during(all[0].cluster.claim('job', anHour))).toBe(true)
  })
})
