import { expect, it } from 'vitest'
import { defaultKvSettings } from '../../src/settings.ts'
import { World } from '../world.ts'

it('a hundred large values reach all replicas within seconds, including a member that was down', {
  tags: 'slow',
}, () => {
  const world = new World(7, defaultKvSettings)
  const [writer, reader, away] = world.cluster(3)
  world.run(1_000)
  away.crash()
  world.run(2_000)
  for (let index = 0; index < 100; index++) writer.write(`k${index}`, new Uint8Array(200_000))
  world.run(5_000)
  expect(reader.replica.state.keyCount).toBe(100)
  away.restart()
  world.run(5_000)
  expect(away.replica.state.keyCount).toBe(100)
})
