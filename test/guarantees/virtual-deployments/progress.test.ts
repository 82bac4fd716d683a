// @module-tag slow
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Backend } from '../../../packages/toolkit/src/leases/holder/backend.ts'
import { plainPlan } from './plain-plan.ts'
import { runSeed } from './run.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

async function violationsOf(situation: string, plan = {}) {
  const checkers = ['claimsOnce', 'singleton', 'progress']
  const episodes = [{ situation, faults: [] }]
  return (await runSeed(1, { ...plainPlan, checkers, episodes, ...plan })).violations
}

describe.each(['default', 'named'])(
  'jobs neither stop nor double on the %s store when',
  (store) => {
    it.each([
      ['two of three hosts vanish', {}],
      ['a host returns to one of two', {}],
      ['newcomers join the smaller side', { most: 5 }],
      ['a tunnel stays down', { size: 2 }],
      ['holder blocks while the other host is replaced', { size: 1, leasesMs: [30_000] }],
      ['one of two stops beside a busy holder', { size: 2, leasesMs: [30_000] }],
    ])('%s', async (situation, plan) => {
      expect(await violationsOf(situation, { ...plan, store })).toEqual([])
    })
  },
)

it('the checker of progress fails if the last process waits for the hosts that have vanished', async () => {
  vi.spyOn(Backend.prototype, 'obstacle', 'get').mockImplementation(function () {
    return this.node.view.active.length > 1 ? undefined : 'It is alone.'
  })
  expect(await violationsOf('two of three hosts vanish', { checkers: ['progress'] })).toEqual([
    expect.stringMatching(/^progress: no job runs at p1/),
  ])
})
