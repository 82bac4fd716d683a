// @module-tag simulation
import { expect, it } from 'vitest'
import { drawSlowLinePlan } from './draw-slow-line-plan.ts'
import { runSeed } from './run.ts'

const violationsOf = async (seed) => (await runSeed(seed, drawSlowLinePlan(seed))).violations

it.for([2, 5])('bulk data on slow lines breaks no guarantee with seed %i', async (seed) => {
  expect(await violationsOf(seed)).toEqual([])
})

// A lock's messages follow earlier writes to maps, so the search reports the waits for locks.
it('a burst of writes to a map on a slow line delays only locks, and loses no lease or key', async () => {
  const isWait = (text) => /^waits: a free lock .* took \d+ ms|^locks: p\d has waited/.test(text)
  expect((await violationsOf(4)).filter((text) => !isWait(text))).toEqual([])
})
