import { expect, it, onTestFinished } from 'vitest'
import { ExpressStore } from '../../src/adapters/rate-limit.ts'
import { Limiters } from '../../src/limiter/limiters.ts'
import { Deployment } from '../../src/testing/deployment.ts'

const keys = Array.from({ length: 24 }, (_, index) => `key ${index}`)

it.each([80, 300])(
  "a rate-limited request is counted once when its key moves to a process that stalls for %i ms before it receives the key's count",
  { tags: 'slow' },
  async (stallMs) => {
    const world = new Deployment(1, 0.5)
    onTestFinished(() => world[Symbol.asyncDispose]())
    const join = async () => {
      const process = await world.join()
      const store = new ExpressStore('api', { cluster: process.cluster })
      store.init({ windowMs: 600_000, limit: 100 })
      const each = (call) => world.during(Promise.all(keys.map((key) => store[call](key))))
      return Object.assign(process, { each })
    }
    const [caller, former] = [await join(), await join()]
    await world.advance(500)
    await caller.each('increment')
    await caller.each('increment')

    const newcomer = world.start()
    const { peers } = caller.node.use(Limiters)
    while (peers.remembering.length < 2) await world.advance(0.1)
    newcomer.block(stallMs)
    await caller.each('increment')
    expect(caller.cluster.stats().limiters.fallbacks).toBeGreaterThan(0)
    await caller.each('get')
    await world.advance(3_000)
    expect(new Set((await former.each('get')).map(({ totalHits }) => totalHits))).toEqual(
      new Set([3]),
    )
  },
)
