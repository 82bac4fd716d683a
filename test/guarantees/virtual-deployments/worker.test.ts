// @module-tag simulation
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Backend } from '../../../packages/toolkit/src/leases/holder/backend.ts'
import { Locks } from '../../../packages/toolkit/src/leases/locks/locks.ts'
import { RunningWork } from '../../../packages/toolkit/src/node/lifecycle/running-work.ts'
import { plainPlan } from './plain-plan.ts'
import { runSeed } from './run.ts'
import { withWorkerEpisode } from './worker-episode.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

describe('the checker of busy workers', () => {
  async function violationsOf(cause, change = 'one restart') {
    const episodes = [{ change, faults: [], workerStops: [cause] }]
    const plan = { ...plainPlan, size: 2, store: 'named', checkers: ['worker'], episodes }
    return (await runSeed(1, plan)).violations.join()
  }

  it.for(['planned', 'unhandled', 'handled', 'leave'])(
    'finds no fault in a stop with the cause "%s"',
    async (cause) => {
      expect(await violationsOf(cause)).toBe('')
    },
  )

  it('fails if a process exits without waiting for its jobs', async () => {
    vi.spyOn(RunningWork.prototype, 'hasJobs', 'get').mockReturnValue(false)
    vi.spyOn(Locks.prototype, 'completeWork').mockResolvedValue(undefined)
    expect(await violationsOf('unhandled')).toMatch(/has cut off its work/)
  })

  it('fails if a leaving process refuses the nested lock of a running job', async () => {
    const { lock } = Locks.prototype
    vi.spyOn(Locks.prototype, 'lock').mockImplementation(async function (name, ...rest) {
      if (this.node.phase === 'leaving' && name.startsWith('row')) throw new Error('Refused.')
      return await lock.call(this, name, ...rest)
    })
    expect(await violationsOf('leave', 'rolling deploy')).toMatch(/could not end its work.*Refused/)
  })

  it('fails if a leaving process does not release its locks', async () => {
    const { release } = Backend.prototype
    vi.spyOn(Backend.prototype, 'release').mockImplementation(async function (lease) {
      if (this.node.phase !== 'leaving') await release.call(this, lease)
    })
    expect(await violationsOf('handled')).toMatch(/has left the lock ".*" taken at the coordinator/)
  })

  it('fails if the successor cannot get the locks of a process that has stopped', async () => {
    const { lock } = Locks.prototype
    vi.spyOn(Locks.prototype, 'lock').mockImplementation(function (name, ...rest) {
      const isInherited = name.startsWith('shard') && !name.includes(this.node.self.name)
      return isInherited ? new Promise(() => undefined) : lock.call(this, name, ...rest)
    })
    expect(await violationsOf('handled')).toMatch(/taken for over 1000 ms/)
  })

  it('fails if a handover waits for a moment without any lock', async () => {
    vi.spyOn(Locks.prototype, 'handOver').mockImplementation(function (deadline) {
      return this.node.leaving.until(() => this.stats().held === 0, deadline)
    })
    expect(await violationsOf('planned')).toMatch(/took \d+ ms to stop/)
  })
})

it('the episode of the workers does not change what a seed does before it', async () => {
  const plan = { ...plainPlan, size: 2, checkers: ['locks', 'singleton'] }
  const { trace } = await runSeed(4, plan)
  const extended = await runSeed(4, withWorkerEpisode(4, plan))
  expect(extended.trace.slice(1, trace.length)).toEqual(trace.slice(1))
  expect(extended.trace.join()).toContain('stops its worker')
})
