// @module-tag slow
import { afterEach, describe, expect, it, vi } from 'vitest'
import { sleep } from '../../../packages/toolkit/src/common/timing.ts'
import { CheckedStore } from '../../../packages/toolkit/src/leases/identity/checked-store.ts'
import { StoreAgreement } from '../../../packages/toolkit/src/leases/identity/store-agreement.ts'
import { Voters } from '../../../packages/toolkit/src/leases/identity/voters.ts'
import { InitialCopy } from '../../../packages/toolkit/src/node/initial-copy.ts'
import { Exits } from '../../../packages/toolkit/src/node/members/exits.ts'
import { Membership } from '../../../packages/toolkit/src/node/members/membership.ts'
import { SharedWrites } from '../../../packages/toolkit/src/node/shared-writes.ts'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import { IS_ALL, slowIt, variants } from '../../support/variants.ts'
import { checkers } from './checkers/all.ts'
import { EXCUSES } from './excuse-names.ts'
import { Fleet } from './fleet.ts'
import keptPlans from './kept-plans.json' with { type: 'json' }
import { plainPlan as plan } from './plain-plan.ts'
import { runSeed } from './run.ts'
import usualExcuses from './usual-excuses.json' with { type: 'json' }

afterEach(() => {
  vi.restoreAllMocks()
})

/** Breaks each feature in the way that its checker should notice. */
function sabotage(cluster) {
  const replace = (object, method, by) => vi.spyOn(object, method).mockImplementation(by)
  const lease = { signal: new AbortController().signal, token: 1n }
  replace(cluster, 'claim', (key) => Promise.resolve(key.startsWith('job')))
  replace(cluster, 'singleton', (_name, run) => run(lease))
  replace(cluster, 'lock', () => new Promise(() => undefined))
  replace(cluster, 'ask', () => Promise.resolve(0))
  replace(cluster, 'health', () => ({ ready: true, status: 'degraded', reasons: [] }))
  replace(cluster, 'limiter', () => ({
    take: async () => ({ allowed: true }),
    reset: async () => undefined,
  }))
  replace(cluster.topic('news'), 'publish', () => Promise.resolve())
  replace(cluster.presence('room'), 'track', () => undefined)
  const local = new Map([[cluster.self.name, 1]])
  replace(cluster, 'map', () => local)
  const locate = async () => ({ [Symbol.dispose]: () => undefined })
  replace(cluster, 'objects', (_name, definition) => {
    // A faulty kind of object sometimes fails to open.
    definition?.open('a', lease).catch(() => undefined)
    return { get: () => ({ move: async (number) => number }), locate }
  })
  const read = async () => [{ id: '', data: 'another chunk' }]
  replace(cluster, 'streams', () => ({ start: async () => undefined, read }))
}

describe('randomly generated deployment simulations', () => {
  // Each has found a fault. Its plan is kept, so that it outlasts changes in how plans are drawn.
  const sample = Object.entries(keptPlans).filter((_, index) => IS_ALL || index % 3 === 2)
  it.each(sample)('keep every guarantee with seed %s', async (seed, kept) => {
    expect((await runSeed(Number(seed), kept)).violations).toEqual([])
  })

  slowIt('give the same result when a seed is replayed', async () => {
    expect(await runSeed(2)).toEqual({ ...(await runSeed(2)), violations: [] })
  })

  it('report a violation for each feature when the features are deliberately broken', async () => {
    const { start } = Deployment.prototype
    vi.spyOn(Deployment.prototype, 'start').mockImplementation(function (...given) {
      const process = start.apply(this, given)
      void process.started.then(() => sabotage(process.cluster))
      return process
    })
    const { violations } = await runSeed(1, plan)
    const expected = Object.keys(checkers).filter((name) => name !== 'failover')
    expect(violations.map((text) => text.split(':')[0]).sort()).toEqual(expected.sort())
  })

  it('fail when a claim is slow although no fault was injected', async () => {
    const { claim } = CheckedStore.prototype
    vi.spyOn(CheckedStore.prototype, 'claim').mockImplementation(async function (...given) {
      await sleep(this.clock, 2_200)
      return claim.apply(this, given)
    })
    const { violations } = await runSeed(1, { ...plan, checkers: ['waits'] })
    expect(violations).toEqual([expect.stringMatching(/^waits: a claim at p\d took 22\d\d ms/)])
  })

  it('fail when a process is treated as exited as soon as it announces its leave', async () => {
    vi.spyOn(Exits.prototype, 'bye').mockImplementation(function (name, instanceId) {
      this.ended.emit(name, instanceId)
    })
    const episodes = Array(3).fill({ change: 'late exit', faults: [] })
    const { violations } = await runSeed(1, { ...plan, checkers: ['singleton'], episodes })
    expect(violations).toEqual([expect.stringMatching(/^singleton: .* may still run/)])
  })

  it('fail when a member is declared crashed although its link is still open', async () => {
    vi.spyOn(Membership.prototype, 'onProvisionalFailure').mockImplementation(function (name) {
      this.failEarly(name)
    })
    const episodes = Array(3).fill({ faults: ['gossip proxy restarts'] })
    const { violations } = await runSeed(1, {
      ...plan,
      store: 'named',
      checkers: ['lockedWrites'],
      episodes,
    })
    expect(violations).toEqual([expect.stringMatching(/^lockedWrites: p\d reads/)])
  })

  it('fail when a process works under a lock before it has fetched the writes', async () => {
    const episodes = [{ faults: ['one blocked thread'] }]
    const passes = async (seed: number) =>
      (await runSeed(seed, { ...plan, checkers: ['lockedWrites'], episodes })).violations.length ===
      0
    const fault = vi.spyOn(SharedWrites.prototype, 'catchUp').mockResolvedValue(undefined)
    let seed = 1
    while (seed <= 100 && (await passes(seed))) seed++
    fault.mockRestore()
    expect([seed <= 100, await passes(seed)]).toEqual([true, true])
  })

  it('fail when a new process takes a lock before it has copied the replicated maps', async () => {
    vi.spyOn(InitialCopy.prototype, 'obstacle').mockReturnValue(undefined)
    const { violations } = await runSeed(17, keptPlans[17])
    expect(violations).toEqual([expect.stringMatching(/^lockedWrites: p3 reads undefined/)])
  })

  it.each(variants(['another store', StoreAgreement, 'default'], ['voters', Voters, 'vote']))(
    'fail when a new process grants beside %s',
    async (_name, guard, store) => {
      vi.spyOn(guard.prototype, 'check').mockReturnValue(undefined)
      const episodes = [{ situation: 'a long job runs in a move', faults: [] }]
      const move = { ...plan, size: 1, store, checkers: ['claimsOnce', 'locks'], episodes }
      expect((await runSeed(1, move)).violations.toSorted()).toEqual([
        expect.stringMatching(/^claimsOnce: job \d+ was won by/),
        expect.stringMatching(/^locks: .* both hold/),
      ])
    },
  )

  it('fail when no other process takes over a singleton', async () => {
    const fleet = new Fleet(1, plan)
    const fail = vi.fn()
    checkers.failover({ fleet, fail })
    fleet.emit('failover', [], 10_000)
    await fleet.world.advance(10_000)
    expect(fail).toHaveBeenCalledOnce()
  })
})

it.each(['default', 'vote'])(
  'a move from the %s store loses claims, but gives no lease twice, while the last old process is paused',
  async (store) => {
    const episodes = [{ situation: 'the old process is paused in a move', faults: [] }]
    const checkers = ['claimsOnce', 'singleton', 'locks']
    const { violations, excuses } = await runSeed(2, {
      ...plan,
      size: 1,
      store,
      checkers,
      episodes,
    })
    expect(violations).toEqual([])
    expect(excuses.map(([name]) => name)).toContain('storesApart')
  },
)

describe('a tolerated violation that is too rare for the sampled seeds', () => {
  // Each plan needs its excuse on every seed, unless `needing` has other bounds on their number.
  const pinned = {
    leaseLostAfterDrain: {
      checkers: ['singleton', 'locks', 'health'],
      episodes: [{ situation: 'holder leaves during a long job', faults: [] }],
    },
    storesApart: {
      size: 2,
      checkers: ['claimsOnce', 'singleton'],
      episodes: [{ situation: 'a move begins behind a split', faults: [] }],
    },
    // About one seed in sixty does not need this excuse.
    lockHeldWhileFetching: {
      seeds: 3,
      needing: [1, 3],
      leasesMs: [30_000],
      checkers: ['locks'],
      episodes: [{ situation: 'waiter misses writes in long steps', faults: [] }],
    },
    // In about a third of the seeds, the delayed caller's own poll gets the lock first.
    overtakenOnFullLine: {
      seeds: 6,
      needing: [1, 6],
      line: { kbitPerPeer: 2_000, queueMs: 100, every: 1 },
      checkers: ['locks'],
      episodes: [{ situation: 'lock call waits on a full line', faults: [] }],
    },
    objectAfterTotalLoss: {
      size: 1,
      most: 1,
      checkers: ['objects', 'health'],
      episodes: Array(4).fill({ change: 'rolling deploy', faults: [] }),
    },
    writeLostWithSide: {
      checkers: ['maps'],
      episodes: [{ situation: 'one side of a split ends', faults: [] }],
    },
    writeLostOnLeaving: {
      checkers: ['maps'],
      episodes: [{ situation: 'all holders stop without links', faults: [] }],
    },
    limitOnWakingTogether: {
      size: 2,
      checkers: ['limiter', 'health'],
      episodes: [{ situation: 'two processes wake together', faults: [] }],
    },
    // In about half of the seeds, the news of the takes arrives on another connection.
    limitWhileRetransmitting: {
      seeds: 12,
      needing: [1, 12],
      size: 4,
      most: 4,
      checkers: ['limiter', 'health'],
      episodes: [{ situation: 'a process pauses after three suspensions', faults: [] }],
    },
  }
  const samples = Object.values(usualExcuses)
  const isRare = (name: string) => samples.every(({ excuses }) => !excuses[name]?.seeds)
  const rare = Object.keys(EXCUSES).filter(isRare)

  it('has a fixed test plan', () => {
    expect(Object.keys(pinned)).toEqual(expect.arrayContaining(rare))
  })

  it.each(variants(...rare))(
    'is triggered by a fixed test plan (%s)',
    { timeout: 600_000 },
    async (name) => {
      const { seeds = 2, needing = [seeds, seeds], ...situation } = pinned[name]
      let count = 0
      for (let seed = 1; seed <= seeds; seed++) {
        const { excuses, violations } = await runSeed(seed, { ...plan, ...situation })
        expect(violations, `seed ${seed}`).toEqual([])
        if (excuses.some(([excuse]) => excuse === name)) count++
      }
      expect(count).toBeGreaterThanOrEqual(needing[0])
      expect(count).toBeLessThanOrEqual(needing[1])
    },
  )
})
