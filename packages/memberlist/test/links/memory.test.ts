// @module-tag simulation
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { Network } from './network.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

it('a long-lived link keeps no memory for a topic after its subscription has ended', () => {
  const network = new Network(1, { topics: 64, logMs: 1_000 })
  const [a, b] = network.meet('a', 'b')
  a.publish('first', 'connects them')
  network.run(1_000)
  let topics = 0
  const comeAndGo = (count: number): number => {
    for (const last = topics + count; topics < last; topics++) {
      const name = `user-${topics}`
      b.subscribe(name)
      network.run(50)
      a.publish(name, 'hello')
      network.run(50)
      expect(b.log(name)).toEqual(['hello'])
      b.links.unsubscribe(network.now, name)
      // What the test itself notes.
      b.heard.clear()
      for (const notes of [a.contacts, b.contacts, a.settled, b.delivered])
        (notes as unknown[]).length = 0
    }
    collect()
    return process.memoryUsage().heapUsed
  }
  const before = comeAndGo(2_000)
  expect((comeAndGo(4_000) - before) / 4_000).toBeLessThan(100)
})
