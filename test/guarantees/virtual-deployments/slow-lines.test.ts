// @module-tag simulation
import { expect, it } from 'vitest'
import { drawSlowLinePlan } from './draw-slow-line-plan.ts'
import { runSeed } from './run.ts'

const violationsOf = async (seed) => (await runSeed(seed, drawSlowLinePlan(seed))).violations

it.for([2, 4, 5, 60, 20_820_070])(
  'bulk data on slow lines breaks no guarantee with seed %i',
  async (seed) => {
    expect(await violationsOf(seed)).toEqual([])
  },
)
