import { it } from 'vitest'
import { adapters } from './adapters.mjs'
import { Aging } from './age.ts'

it('no feature leaks memory for names that are no longer used, or for peers that have crashed', async () => {
  await using aging = await new Aging().start()
  await aging.warmUp()
  const before = await aging.measure()
  for (let round = 0; round < 4; round++) await aging.round(3, 60_000)
  await aging.expectNoGrowthSince(before)
})

it('no adapter leaks memory for unused names or crashed peers', async () => {
  await using aging = await new Aging(adapters).start()
  // The bounded caches and the records of jobs take more than one round to fill.
  for (let round = 0; round < 3; round++) await aging.round(1, 60_000)
  const before = await aging.measure()
  for (let round = 0; round < 6; round++) await aging.round(1, 60_000)
  await aging.expectNoGrowthSince(before)
})
