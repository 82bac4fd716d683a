import { expect, it, onTestFinished } from 'vitest'
import { Deployment } from '../../src/testing/deployment.ts'

// A promise that real I/O resolves can continue while its virtual thread is blocked.
it('a simulated thread that is given more work while it is busy stays busy for the sum of both durations', async () => {
  const world = new Deployment(1)
  onTestFinished(() => world[Symbol.asyncDispose]())
  const { clock } = (await world.join()).runtime
  const startedAt = world.now
  clock.spend(200)
  await world.advance(100)
  clock.spend(10)
  const awakeAt = new Promise((resolve) => clock.post(() => resolve(world.now)))
  expect((await world.during(awakeAt)) - startedAt).toBeCloseTo(210)
})
