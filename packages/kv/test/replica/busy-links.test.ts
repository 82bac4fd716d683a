import { expect, it } from 'vitest'
import { World } from '../world.ts'

it('a peer that answers no comparison does not hold up repairs from others, although its link moves', () => {
  const world = new World(5)
  const [asker, silent, healthy] = world.cluster(3, () => false)
  world.run(2_000)
  asker.stalledMs = () => 0
  silent.replica.responder.answer = () => {}
  const writeUnseen = (node, key) => {
    world.network.change({ loss: 1 })
    node.write(key, new Uint8Array(1))
    world.run(100)
    world.network.change({ loss: 0 })
    world.run(20_000)
  }
  writeUnseen(silent, 'a')
  writeUnseen(healthy, 'b')
  expect(asker.replica.state.entries.get('b')).toBeDefined()
})
