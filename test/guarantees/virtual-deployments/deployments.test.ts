// @module-tag slow
import { afterEach, describe, expect, it, vi } from 'vitest'
import { sleep } from '../../../packages/toolkit/src/common/timing.ts'
import { Acceptor } from '../../../packages/toolkit/src/leases/peers/machine/acceptor.ts'
import { LeaseClient } from '../../../packages/toolkit/src/leases/peers/machine/lease-client.ts'
import { Merging } from '../../../packages/toolkit/src/leases/peers/machine/merging.ts'
import { Proposer } from '../../../packages/toolkit/src/leases/peers/machine/proposer.ts'
import { RenewalVotes } from '../../../packages/toolkit/src/leases/peers/machine/renewal-votes.ts'
import { Tokens } from '../../../packages/toolkit/src/leases/peers/machine/tokens.ts'
import { PeerStore } from '../../../packages/toolkit/src/leases/peers/peer-store.ts'
import { instanceOf } from '../../../packages/toolkit/src/leases/peers/protocol.ts'
import { InitialCopy } from '../../../packages/toolkit/src/node/initial-copy.ts'
import { Joining } from '../../../packages/toolkit/src/node/lifecycle/joining.ts'
import { Exits } from '../../../packages/toolkit/src/node/members/exits.ts'
import { Membership } from '../../../packages/toolkit/src/node/members/membership.ts'
import { SharedWrites } from '../../../packages/toolkit/src/node/shared-writes.ts'
import { Deployment } from '../../../packages/toolkit/src/testing/deployment.ts'
import { checkers, leaseCheckers } from './checkers/all.ts'
import { drawPlan } from './draw-plan.ts'
import { EXCUSES } from './excuse-names.ts'
import { Fleet } from './fleet.ts'
import keptPlans from './kept-plans.json' with { type: 'json' }
import { plainPlan as plan } from './plain-plan.ts'
import type { Plan } from './plan.ts'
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
  it.each(Object.entries(keptPlans))('keep every guarantee with seed %s', async (seed, kept) => {
    expect((await runSeed(Number(seed), kept)).violations).toEqual([])
  })

  it('give the same result when a seed is replayed', async () => {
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
    const expected = Object.keys(checkers).filter(
      (name) => !['failover', 'recovery'].includes(name),
    )
    expect(violations.map((text) => text.split(':')[0]).sort()).toEqual(expected.sort())
  })

  it('fail when a claim is slow although no fault was injected', async () => {
    const { claim } = PeerStore.prototype
    vi.spyOn(PeerStore.prototype, 'claim').mockImplementation(async function (...given) {
      await sleep(this.node.clock, 2_500)
      return claim.apply(this, given)
    })
    const { violations } = await runSeed(1, { ...plan, checkers: ['waits'] })
    expect(violations).toEqual([expect.stringMatching(/^waits: a claim at p\d took 25\d\d ms/)])
  })

  it('fail when a process is treated as exited as soon as it announces its leave', async () => {
    vi.spyOn(Exits.prototype, 'byeOnLink').mockImplementation(function (name, instanceId) {
      this.ended.emit(name, instanceId, true)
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
      hasCoordinator: true,
      checkers: ['lockedWrites'],
      episodes,
    })
    expect(violations).toEqual([expect.stringMatching(/^lockedWrites: p\d reads/)])
  })

  it('fail when a new process takes a lock before it has copied the replicated maps', async () => {
    vi.spyOn(InitialCopy.prototype, 'obstacle').mockReturnValue(undefined)
    const { violations } = await runSeed(17, keptPlans[17])
    expect(violations).toEqual([expect.stringMatching(/^lockedWrites: p3 reads undefined/)])
  })

  it('fail when the processes start a lease recovery although a majority of the acceptors was not lost', async () => {
    vi.spyOn(Proposer.prototype, 'possibleFounders').mockReturnValue(['p9'])
    const { violations } = await runSeed(1, { ...plan, checkers: ['recovery'] })
    expect(violations).toEqual([expect.stringMatching(/^recovery: p\d recovers although/)])
  })

  it('fail when a recovery from lost acceptors forgets a claim that a surviving process knew about', async () => {
    const { conclude } = Proposer.prototype
    vi.spyOn(Proposer.prototype, 'conclude').mockImplementation(function (proposal) {
      const outcome = conclude.call(this, proposal)
      const { log } = this.parts.replication
      for (const [key, , holder] of log.after(0, 0).claims) {
        const isOfLost = outcome.lost.some((id) => holder.startsWith(instanceOf(id)))
        if (isOfLost) log.shardOf(key).delete(key)
      }
      return outcome
    })
    const episodes = [{ faults: [] }, { change: 'crash', faults: [] }, { faults: [] }]
    const crash = { ...plan, size: 2, checkers: ['claimsOnce'], episodes }
    const violations = []
    for (let seed = 1; seed <= 10; seed++)
      violations.push(...(await runSeed(seed, crash)).violations)
    expect(violations).toContainEqual(expect.stringMatching(/^claimsOnce: job \d+ was won by/))
  })

  it('fail when no other process takes over a singleton', async () => {
    const fleet = new Fleet(1, plan)
    const fail = vi.fn()
    checkers.failover({ fleet, fail })
    fleet.emit('failover', [], 10_000)
    await fleet.world.advance(10_000)
    expect(fail).toHaveBeenCalledOnce()
  })
})

describe('a tolerated violation that is too rare for the sampled seeds', () => {
  // Each plan needs its excuse on every seed, unless `needing` has other bounds on their number.
  const pinned = {
    leaseLostAfterDrain: {
      checkers: ['singleton', 'locks', 'health'],
      episodes: [{ situation: 'holder leaves during a long job', faults: [] }],
    },
    // The seed decides which of the two runs the singleton.
    leaseLostByBusyOneOfTwo: {
      seeds: 6,
      needing: [1, 6],
      size: 2,
      leasesMs: [30_000],
      checkers: ['singleton'],
      episodes: [{ situation: 'one of two stops beside a busy holder', faults: [] }],
    },
    holderWakingAfterRecovery: {
      size: 1,
      hasMinimumOfOne: true,
      leasesMs: [30_000],
      checkers: ['singleton', 'recovery'],
      episodes: [{ situation: 'holder blocks through a recovery', faults: [] }],
    },
    // About one seed in sixty does not need this excuse.
    lockHeldWhileFetching: {
      seeds: 3,
      needing: [1, 3],
      leasesMs: [30_000],
      checkers: ['locks'],
      episodes: [{ situation: 'waiter misses writes in long steps', faults: [] }],
    },
    // About one seed in four has this wait, and any change in the traffic changes which ones do.
    // In about one seed in eighty, another decision also exceeds the checkers' limit of 2.1 s.
    lockSlowAfterCopy: {
      seeds: 30,
      needing: [1, 20],
      mostLate: 3,
      size: 2,
      most: 2,
      roundTripMs: 10,
      keeps: 'name and address',
      line: { kbitPerPeer: 64, queueMs: 20, every: 1 },
      checkers: ['claimsOnce', 'claimsNotLost', 'singleton', 'locks', 'waits', 'bulk', 'requests'],
      episodes: [{ faults: [] }, { change: 'one restart', faults: [] }],
    },
    overtakenOnFullLine: {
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
    sideMadeByNewcomers: {
      most: 5,
      checkers: ['claimsOnce', 'singleton'],
      episodes: [{ situation: 'newcomers join the smaller side', faults: [] }],
    },
    splitLooksLikeCrashes: {
      size: 2,
      checkers: ['claimsOnce', 'singleton'],
      episodes: [{ situation: 'a tunnel stays down', faults: [] }],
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

  it.each(Object.keys(EXCUSES).filter(isRare))(
    'is triggered by a fixed test plan (%s)',
    { timeout: 600_000 },
    async (name) => {
      expect(pinned).toHaveProperty(name)
      const { seeds = 2, needing = [seeds, seeds], mostLate = 0, ...situation } = pinned[name]
      const late = []
      let count = 0
      for (let seed = 1; seed <= seeds; seed++) {
        const { excuses, violations } = await runSeed(seed, { ...plan, ...situation })
        const others = violations.filter((text) => !/ (has waited|took) 2\d{3} ms/.test(text))
        expect(others, `seed ${seed}`).toEqual([])
        if (violations.length > 0) late.push(`seed ${seed}: ${violations.join()}`)
        if (excuses.some(([excuse]) => excuse === name)) count++
      }
      expect(late.length, late.join('\n')).toBeLessThanOrEqual(mostLate)
      expect(count).toBeGreaterThanOrEqual(needing[0])
      expect(count).toBeLessThanOrEqual(needing[1])
    },
  )
})

describe('the seeds that CI runs detect a reintroduced bug in which', {
  timeout: 600_000,
}, () => {
  /** Skipping seeds that lack the situation, and the other checkers, only saves time. */
  async function finds(violation: RegExp, hasSituation: (plan: Plan) => boolean) {
    for (let seed = 1; seed <= 300; seed++) {
      const drawn = drawPlan(seed)
      if (drawn.size > 7 || drawn.hasCoordinator || !hasSituation(drawn)) continue
      const lean = { ...drawn, checkers: [...Object.keys(leaseCheckers), 'health'] }
      if ((await runSeed(seed, lean)).violations.some((text) => violation.test(text))) return true
    }
    return false
  }

  const hasOnly = ({ episodes }: Plan, name: string) =>
    episodes.some(({ change, faults }) => [change ?? [], faults].flat().join() === name)

  it('a process that finds no peers assumes that it is the first', async () => {
    vi.spyOn(Joining.prototype, 'hasEvidence').mockReturnValue(true)
    vi.spyOn(Joining.prototype, 'isSure').mockReturnValue(true)
    const isLate = ({ size, minimum, dnsLagMs }: Plan) =>
      size === 3 && minimum === 1 && dnsLagMs > 5_000
    expect(await finds(/^claimsOnce.*cold start/, isLate)).toBe(true)
  })

  it('a process that is too busy to use a granted lock keeps it', async () => {
    vi.spyOn(LeaseClient.prototype, 'isTooBusy').mockReturnValue(false)
    const isBusy = (drawn: Plan) => drawn.leasesMs[0] === 6_000 && hasOnly(drawn, 'long steps')
    expect(await finds(/has waited \d+ ms for a free/, isBusy)).toBe(true)
  })

  it('the two sides of a partition do not compare their fencing tokens', async () => {
    vi.spyOn(Tokens.prototype, 'addForeign').mockReturnValue(false)
    const isSplit = (drawn: Plan) => drawn.hasMinimumOfOne === true && hasOnly(drawn, 'isolation')
    expect(await finds(/holds the singleton with/, isSplit)).toBe(true)
  })

  it('a process stays unhealthy for a minute after a lease recovery', async () => {
    const { conclude } = Proposer.prototype
    vi.spyOn(Proposer.prototype, 'conclude').mockImplementation(function (proposal) {
      const outcome = conclude.call(this, proposal)
      if (outcome.lost.length > 0) outcome.table.incompleteUntil += 30_000
      return outcome
    })
    const isPair = (drawn: Plan) => drawn.size === 2 && hasOnly(drawn, 'crash')
    expect(await finds(/for a minute/, isPair)).toBe(true)
  })
})

describe('purpose-built test plans detect a reintroduced rare bug in which', {
  timeout: 600_000,
}, () => {
  const oneByOne = (...names: string[]) => names.map((name) => ({ faults: [name] }))

  it.each([
    {
      name: 'a doubtful acceptor confirms its own renewal',
      mock: () => vi.spyOn(RenewalVotes.prototype, 'beyondDoubt').mockReturnValue(Infinity),
      situation: {
        size: 2,
        leasesMs: [60_000],
        checkers: ['locks'],
        episodes: oneByOne('long steps'),
      },
      first: 7,
    },
    {
      name: 'an acceptor stays doubtful',
      mock: () => vi.spyOn(Acceptor.prototype, 'askAboutDoubt').mockReturnValue(undefined),
      situation: { checkers: ['waits'], episodes: oneByOne('one blocked thread', 'long steps') },
      first: 32,
    },
    {
      name: 'a recovery waits for a firewalled process',
      mock: () => vi.spyOn(Proposer.prototype, 'canDoWithout').mockReturnValue(false),
      situation: {
        checkers: ['waits'],
        episodes: [{ change: 'crash beside a firewalled host', faults: [] }],
      },
      first: 1,
    },
    {
      name: 'a side asks for claims before the new leader has its own',
      mock: () => vi.spyOn(Merging.prototype, 'isMerged').mockReturnValue(true),
      situation: {
        size: 5,
        most: 5,
        hasMinimumOfOne: true,
        roundTripMs: 10,
        checkers: ['claimsOnce'],
        episodes: oneByOne('isolation'),
      },
      first: 10,
    },
    {
      name: 'a process works under a lock before it has fetched the writes',
      mock: () => vi.spyOn(SharedWrites.prototype, 'catchUp').mockResolvedValue(undefined),
      situation: { checkers: ['lockedWrites'], episodes: oneByOne('one blocked thread') },
      first: 1,
    },
  ])('$name', async ({ mock, situation, first }) => {
    const passes = async (seed: number) =>
      (await runSeed(seed, { ...plan, ...situation })).violations.length === 0
    const fault = mock()
    // Beginning with a seed that has found it only saves time.
    let seed = first
    while (seed < first + 100 && (await passes(seed))) seed++
    fault.mockRestore()
    expect([seed < first + 100, await passes(seed)]).toEqual([true, true])
  })
})
