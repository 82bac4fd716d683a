import { expect, it } from 'vitest'
import { every } from '../../src/common/timing.ts'
import { Deployment } from '../../src/testing/deployment.ts'

it('periodic tasks keep their intervals and share wake-ups, regardless of when they started', async () => {
  await using world = new Deployment(1)
  const { clock } = (await world.join()).runtime
  const times = new Map([250, 500, 1_000].map((intervalMs) => [intervalMs, []]))
  const stops = []
  for (const [intervalMs, list] of times) {
    stops.push(every(clock, intervalMs, () => list.push(Math.round(clock.now()))))
    await world.advance(37)
  }
  await world.advance(3_000)
  stops[0]()
  const { length } = times.get(250)
  const shared = [...times.values()].flat().filter((at) => times.get(250).includes(at))
  expect(shared).toHaveLength([...times.values()].flat().length)
  await world.advance(2_000)
  expect(times.get(250)).toHaveLength(length)
  expect(times.get(1_000)).toHaveLength(5)
  for (const [intervalMs, list] of times) {
    expect(new Set(list.slice(1).map((at, index) => at - list[index]))).toEqual(
      new Set([intervalMs]),
    )
  }
})
