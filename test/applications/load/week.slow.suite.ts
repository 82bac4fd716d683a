import { it } from 'vitest'
import { Aging, DAY_MS } from './age.ts'

// This test needs about ten minutes of CPU time, and shares the processor with the other checks.
it('memory does not leak in a simulated week that keeps using new names and crashes a process every six hours', {
  timeout: 120 * 60_000,
}, async () => {
  await using aging = await new Aging().start()
  await aging.warmUp()
  const before = await aging.measure()
  for (let day = 1; day <= 7; day++) {
    for (let round = 0; round < 4; round++) await aging.round(1, DAY_MS / 4)
    console.log(`day ${day}: ${aging.names} names`)
  }
  await aging.expectNoGrowthSince(before)
})
