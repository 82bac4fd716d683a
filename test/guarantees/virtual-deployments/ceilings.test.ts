// @module-tag slow
import { Generator } from '@hearsay/virtual'
import { afterEach, expect, it, vi } from 'vitest'
import { excessesOfSeed, Tally } from './ceilings.ts'
import { drawPlan } from './draw-plan.ts'
import { EXCUSES } from './excuse-names.ts'
import { Excuses } from './excuses.ts'
import { Fleet } from './fleet.ts'
import { runSeed } from './run.ts'
import usualExcuses from './usual-excuses.json' with { type: 'json' }

const usual = { seeds: 2_000, excuses: { claimInSplit: { seeds: 100, peak: 20 } } }

function tallyOf(seeds: number, users: number, against = usual): Tally {
  const tally = new Tally(seeds, against)
  for (let seed = 0; seed < users; seed++) tally.add([['claimInSplit', 1]], 3)
  return tally
}

afterEach(() => {
  vi.restoreAllMocks()
})

it.each([
  [60, 24],
  [300, 60],
  [2_000, 300],
  [100_000, 12_000],
])(
  'a test run over %i seeds fails if %i of them hit a tolerated violation that normally occurs in only one seed in twenty',
  (seeds, users) => {
    expect(tallyOf(seeds, users).excessive).toEqual(['claimInSplit'])
  },
)

it.each([1, 60, 300, 2_000])(
  'the limits on tolerated violations do not fail a test run over %i seeds by chance, even if they were derived from only 200 seeds',
  (seeds) => {
    const draws = new Generator(seeds, 'ceilings')
    for (const share of [0.002, 0.02, 0.1, 0.4]) {
      const usersOf = (length: number) =>
        Array.from({ length }).filter(() => draws.chance(share)).length
      for (let run = 0; run < 50; run++) {
        const { usage } = tallyOf(200, usersOf(200))
        expect(tallyOf(seeds, usersOf(seeds), usage).excessive).toEqual([])
      }
    }
  },
)

it('the number of tolerated violations that one seed may have grows with the number of processes that it simulates', () => {
  expect(excessesOfSeed([['claimInSplit', 600]], 3, usual)).toEqual([])
  expect(excessesOfSeed([['claimInSplit', 601]], 30, usual)).toEqual([])
  expect(excessesOfSeed([['claimInSplit', 601]], 3, usual)).toEqual([
    'claimInSplit is used 601 times, with a ceiling of 600',
  ])
})

it.each(Object.entries(usualExcuses))(
  'a test run fails if all of its 60 seeds hit the same kind of tolerated violation: %s',
  (_, real) => {
    const names = Object.keys(EXCUSES)
    const counts = names.map((name) => [name, 1])
    const tally = new Tally(60, real)
    for (let seed = 0; seed < 60; seed++) tally.add(counts, 3)
    expect(Object.keys(real.excuses)).toEqual(names)
    expect(tally.excessive).toEqual(names)
  },
)

it('a test run fails when every process wins every claim, because the tolerated violations add up to more than their limit', async () => {
  const { start } = Fleet.prototype
  vi.spyOn(Fleet.prototype, 'start').mockImplementation(function (...given) {
    const replica = start.apply(this, given)
    vi.spyOn(replica.cluster, 'claim').mockResolvedValue(true)
    return replica
  })
  vi.spyOn(Excuses.prototype, 'wereAllLost').mockReturnValue(true)
  const plan = {
    ...drawPlan(1),
    ...{ size: 2, minimum: 1, hasCoordinator: false },
    checkers: ['claimsOnce'],
    episodes: [{ faults: [] }],
  }
  const tally = new Tally(8, usual)
  for (let seed = 1; seed <= 8; seed++) {
    const { violations, excuses } = await runSeed(seed, plan)
    expect(violations).toEqual([])
    tally.add(excuses, plan.size)
  }
  expect(tally.excessive).toEqual(['claimAfterTotalLoss'])
})
