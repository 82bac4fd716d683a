// @module-tag slow
// @module-tag all-only
import { afterEach, expect, it, vi } from 'vitest'
import { LastSeen } from '../../../packages/toolkit/src/limiter/seen/last-seen.ts'
import { drawPlan } from './draw-plan.ts'
import { runSeed } from './run.ts'

afterEach(() => {
  vi.restoreAllMocks()
})

const BURST = /adapter let "burst at.*in \d+ times/

it.each([
  ['forget the counts that they saw', 'store', 'one blocked thread', /let "used up at.*in again/],
  ['ignore what others count alone', 'addLate', 'one blocked thread', BURST],
  ['ignore what others count alone during a suspension', 'addLate', 'suspension', BURST],
])("the limiter's checker fails when processes %s", async (_name, method, fault, violation) => {
  const plan = {
    ...drawPlan(1),
    size: 5,
    most: 5,
    minimum: 1,
    roundTripMs: 0,
    checkers: ['health', 'limiter'],
    episodes: [{ faults: [fault] }],
  }
  vi.spyOn(LastSeen.prototype, method).mockReturnValue()
  expect((await runSeed(1, plan)).violations).toEqual([expect.stringMatching(violation)])
})
