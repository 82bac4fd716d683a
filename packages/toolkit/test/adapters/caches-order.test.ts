// Messages of different processes can overtake each other, and no cache may end up with an old value.
import { BentoCache, bentostore } from 'bentocache'
import { memoryDriver } from 'bentocache/drivers/memory'
import { Cacheable } from 'cacheable'
import { describe, expect, it, onTestFinished } from 'vitest'
import { hearsayBusDriver } from '../../src/adapters/bentocache.ts'
import { inStep } from '../../src/adapters/cacheable.ts'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { Deployment } from '../../src/testing/deployment.ts'

/** The clock of the first process is ahead, so that the wall clock alone would be wrong. */
async function start(aheadMs = 5_000) {
  const world = new Deployment()
  onTestFinished(() => world[Symbol.asyncDispose]())
  const all = []
  for (const wallOffsetMs of [aheadMs, 0, 0]) all.push(await world.join({}, { wallOffsetMs }))
  const run = async (call) => {
    await world.during(call)
    await world.advance(50)
  }
  /** The third process gets the second change before the first. */
  const overtake = async (first, second) => {
    await world.advance(1_000)
    const heal = world.drop((from, to) => from === all[0] && to === all[2])
    await run(first())
    await run(second())
    heal()
    await world.advance(5_000)
  }
  return { world, all, run, overtake }
}

describe('cacheable', () => {
  const open = ({ cluster }) => inStep(new Cacheable(), { cluster })
  const read = (caches) => Promise.all(caches.map((each) => each.get('price')))
  const change = (cache, value) =>
    value === undefined ? cache.delete('price') : cache.set('price', value)
  const pairs = [
    [1, undefined],
    [1, 2],
    [undefined, 2],
  ]

  it.each(pairs)(
    'keeps the later value in every process when a key changes to %s and then to %s, even if the changes arrive out of order',
    { tags: 'slow' },
    async (first, second) => {
      const { all, overtake } = await start()
      const caches = all.map(open)
      await overtake(
        () => change(caches[0], first),
        () => change(caches[1], second),
      )
      expect(await read(caches)).toEqual([second, second, second])
    },
  )

  it.each([
    ['clear', (cache) => cache.clear()],
    ['invalidateTag', (cache) => cache.tags.invalidateTag('prices')],
  ])('does not store a value that a later %s has overtaken', { tags: 'slow' }, async (_, sweep) => {
    const { all, overtake } = await start()
    const caches = all.map(({ cluster }) => inStep(new Cacheable({ tags: true }), { cluster }))
    await overtake(
      () => caches[0].set('price', 1, { tags: ['prices'] }),
      () => sweep(caches[1]),
    )
    expect(await caches[2].get('price')).toBeUndefined()
  })

  it('does not pass an invalidation back and forth between caches that were set up twice', async () => {
    const { world, all, run } = await start()
    const caches = all
      .slice(0, 2)
      .map(({ cluster }) => inStep(inStep(new Cacheable({ tags: true }), { cluster }), { cluster }))
    await world.advance(1_000)
    await run(caches[0].tags.invalidateTag('prices'))
    await run(caches[0].set('price', 1, { tags: ['prices'] }))
    expect(await read(caches)).toEqual([1, 1])
  })

  it('drops a change without a valid timestamp', async () => {
    const { world, all, run } = await start()
    const cache = open(all[1])
    await world.advance(1_000)
    const change = { event: 'cache:set', key: 'price', value: 1, cacheId: 'x', namespace: '' }
    await run(internalsOf(all[0].cluster).topic('cacheable').send(change))
    expect(await cache.get('price')).toBeUndefined()
  })

  it('ends up with the same value in every process after concurrent writes to one key', async () => {
    const { world, all, run } = await start(0)
    const caches = all.map(open)
    await world.advance(1_000)
    await run(Promise.all(caches.map((each, index) => each.set('price', index))))
    expect(new Set(await read(caches)).size).toBe(1)
    expect(await caches[0].has('price')).toBe(true)
  })

  it('applies a set and a delete in their order when they arrive together', async () => {
    const { world, all, run } = await start()
    const caches = all.map(open)
    await world.advance(1_000)
    all[1].pause(500)
    await run(caches[0].set('price', 1))
    await run(caches[0].delete('price'))
    await world.advance(1_000)
    expect(await read(caches)).toEqual([undefined, undefined, undefined])
  })

  it("deletes a key when a change arrives so late that the cache has forgotten the key's timestamp", {
    tags: 'slow',
  }, async () => {
    const { world, all, run } = await start()
    const caches = all.map(open)
    await world.advance(1_000)
    await run(caches[1].set('price', 2))
    await world.advance(61_000)
    expect(all[2].cluster.stats().memory.shares.adapters.bytes).toBe(0)
    const late = {
      event: 'cache:set',
      key: 'price',
      value: 1,
      cacheId: 'a',
      namespace: '',
      stamp: 1,
    }
    await run(internalsOf(all[0].cluster).topic('cacheable').send(late))
    expect(await caches[2].get('price')).toBe(undefined)
  })
})

it('bentocache tracks only a limited number of namespaces, but still clears the untracked ones after a missed message', {
  tags: 'slow',
}, async () => {
  const { world, all, run } = await start()
  const [one, other] = all.slice(1).map(({ cluster }) => {
    const store = bentostore().useL1Layer(memoryDriver()).useBus(hearsayBusDriver({ cluster }))
    const cache = new BentoCache({ default: 'store', stores: { store }, prefix: 'my:shop' })
    onTestFinished(() => cache.disconnectAll())
    return cache
  })
  const channel = 'bentocache.notifications:store'
  const internals = internalsOf(all[2].cluster)
  await world.advance(1_000)
  const users = Array.from({ length: 1_100 }, (_, index) => one.namespace(`user ${index}`))
  await run(Promise.all(users.map((each) => each.delete({ key: 'price' }))))
  expect(internals.map(channel).size).toBe(1_001)
  const last = other.namespace('user 1099')
  await last.set({ key: 'price', value: 1, skipBusNotify: true })
  internals.topic(channel).missed({ from: 'other', reason: 'missed' })
  expect(await last.get({ key: 'price' })).toBe(undefined)
})
