// @module-tag slow
// @module-tag all-only
import { afterEach, expect, it, vi } from 'vitest'
import { Reserves } from '../../../packages/toolkit/src/limiter/reserves.ts'
import { drawPlan } from './draw-plan.ts'
import { runSeed } from './run.ts'

const { refill } = Reserves.prototype
const plan = {
  ...drawPlan(1),
  size: 3,
  most: 4,
  minimum: 1,
  roundTripMs: 0,
  checkers: ['health', 'limiter'],
  episodes: [{ change: 'rolling deploy', faults: [] }],
}

const changeRefills = (change) =>
  vi.spyOn(Reserves.prototype, 'refill').mockImplementation(function (...given) {
    const real = refill.apply(this, given)
    return real && { ...real, ...change(real, given[0]) }
  })

afterEach(() => {
  vi.restoreAllMocks()
})

it.each([
  [
    'outlive a reset',
    /"reset at.*allowed/,
    () => vi.spyOn(Reserves.prototype, 'lift').mockReturnValue(),
  ],
  [
    'outlive their window',
    /"edge at.*allowed/,
    () => changeRefills((real) => ({ answered: (counted) => real.answered(counted, 60_000) })),
  ],
  [
    'are not counted by the owner, in a deploy',
    /"episode at.*allowed/,
    () => changeRefills((_, { key }) => key.includes('episode') && { amount: 0 }),
  ],
  [
    'are too large',
    /was refused after/,
    () => changeRefills(({ amount }) => ({ amount: 4 * amount })),
  ],
])(
  "the limiter's checker fails when the points that processes have reserved %s",
  async (_name, violation, sabotage) => {
    sabotage()
    expect((await runSeed(1, plan)).violations).toEqual([expect.stringMatching(violation)])
  },
)
