// @module-tag simulation
import { beforeEach, describe, expect, it, type MockInstance, vi } from 'vitest'
import { VirtualRuntime } from '../../src/runtime/virtual/runtime.ts'
import { anHour, codesOf, deploy, deployWithCoordinator, Runs, untilAborted } from './support.ts'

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

  it('wins no claim on its own', async () => {
    const { world, all } = await deploy(1)
    endGossip(all[0])
    expect(await world.during(all[0].cluster.claim('job', anHour))).toBe(false)
  })

  it('does not pass a lock on to a call that was already waiting', async () => {
    const { world, all } = await deploy(1)
    const next = vi.fn()
    void Promise.allSettled([untilAborted, next].map((work) => all[0].cluster.lock('x', work)))
    await world.advance(1_000)
    endGossip(all[0])
    await world.advance(30_000)
    expect(next).not.toHaveBeenCalled()
  })

  it.each([1, 2, 3])(
    'leaves its singleton and claims to the others, as the oldest of %i',
    async (count) => {
      const { world, all } = await deploy(count)
      const runs = new Runs()
      for (const each of all) runs.add(each)
      await world.advance(3_000)
      endGossip(all[0])
      const newcomer = await world.join()
      // One newcomer alone does not outnumber the address that gives no answer.
      if (count === 1) await world.join()
      runs.add(newcomer)
      await world.advance(60_000)
      expect(runs.running).toHaveLength(1)
      expect(runs.running).not.toContain(all[0].name)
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
