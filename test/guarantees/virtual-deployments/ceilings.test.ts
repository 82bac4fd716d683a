// @module-tag slow
import { Generator } from '@hearsay/virtual'
import { afterEach, expect, it, vi } from 'vitest'
import { excessesOfSeed, Tally } from './ceilings.ts'
import { EXCUSES } from './excuse-names.ts'
import { Excuses } from './excuses.ts'
import { Fleet } from './fleet.ts'
import { plainPlan } from './plain-plan.ts'
import { runSeed } from './run.ts'
import usualExcuses from './usual-excuses.json' with { type: 'json' }

const usual = { seeds: 2_000, excuses: { holderPaused: { seeds: 100, peak: 20 } } }

function tallyOf(seeds: number, users: number, against = usual): Tally {
  const tally = new Tally(seeds, against)
  for (let seed = 0; seed < users; seed++) tally.add([['holderPaused', 1]], 3)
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
  'a simulation of %i seeds fails if %i of them show a tolerated violation whose usual rate is one seed in twenty',
  (seeds, users) => {
    expect(tallyOf(seeds, users).excessive).toEqual(['holderPaused'])
  },
)

it.each([1, 60, 300, 2_000])(
  'a simulation of %i seeds does not exceed the limits on tolerated violations by chance, even if the limits come from only 200 seeds',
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

it('a seed that simulates more processes may have more tolerated violations', () => {
  expect(excessesOfSeed([['holderPaused', 600]], 3, usual)).toEqual([])
  expect(excessesOfSeed([['holderPaused', 601]], 30, usual)).toEqual([])
  expect(excessesOfSeed([['holderPaused', 601]], 3, usual)).toEqual([
    'holderPaused is used 601 times, with a ceiling of 600',
  ])
})

it.each(Object.entries(usualExcuses))(
  'a simulation fails if a normally tolerated violation occurs in all 60 seeds (simulation: %s)',
  (_, real) => {
    const names = Object.keys(EXCUSES)
    const counts = names.map((name) => [name, 1])
    const tally = new Tally(60, real)
    for (let seed = 0; seed < 60; seed++) tally.add(counts, 3)
    expect(Object.keys(real.excuses)).toEqual(names)
    expect(tally.excessive).toEqual(names)
  },
)

it('a simulation fails if a bug lets every process win every claim, even when each single violation would be tolerated', async () => {
  const { start } = Fleet.prototype
  vi.spyOn(Fleet.prototype, 'start').mockImplementation(function (...given) {
    const replica = start.apply(this, given)
    vi.spyOn(replica.cluster, 'claim').mockResolvedValue(true)
    return replica
  })
  vi.spyOn(Excuses.prototype, 'forClaim').mockReturnValue('storesApart')
  const plan = { ...plainPlan, size: 2, checkers: ['claimsOnce'] }
  const tally = new Tally(8, usual)
  for (let seed = 1; seed <= 8; seed++) {
    const { violations, excuses } = await runSeed(seed, plan)
    expect(violations).toEqual([])
    tally.add(excuses, plan.size)
  }
  expect(tally.excessive).toEqual(['storesApart'])
})
