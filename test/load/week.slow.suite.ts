import { it } from 'vitest'
import { Aging, DAY_MS } from './age.ts'

it('nothing stays behind in a week with new names and a crash every six hours', async () => {
  await using aging = await new Aging().start()
  await aging.warmUp()
  const before = await aging.measure()
  for (let round = 0; round < 7 * 4; round++) await aging.round(1, DAY_MS / 4)
  await aging.expectNoGrowthSince(before)
})
