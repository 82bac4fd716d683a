// @module-tag slow
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BentoCache, bentostore } from 'bentocache'
import { fileDriver } from 'bentocache/drivers/file'
import { memoryDriver } from 'bentocache/drivers/memory'
import { Cacheable, Keyv } from 'cacheable'
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { hearsayBusDriver } from '../../src/adapters/bentocache.ts'
import { inStep } from '../../src/adapters/cacheable.ts'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { type Cluster, joinCluster } from '../../src/index.ts'

const here = { app: 'caches', thread: false, logger: false } as const
let cluster: Cluster
let price: number

beforeEach(async () => {
  cluster = await joinCluster({ ...here, join: [] })
  price = 1
})

afterEach(() => cluster.leave())

/** What a process gets that missed a message of another one. */
function miss(topic: string): void {
  internalsOf(cluster).topic(topic).missed({ from: 'other', reason: 'missed' })
}

describe('bentocache', () => {
  const make = (prefix = 'bentocache') => {
    const all = bentostore().useL1Layer(memoryDriver())
    const stores = { all: all.useBus(hearsayBusDriver()) }
    return new BentoCache({ default: 'all', stores, prefix })
  }
  type Cache = Pick<ReturnType<typeof make>, 'getOrSet'>
  const read = (...caches: Cache[]) =>
    Promise.all(
      caches.map((each) =>
        each.getOrSet({ key: 'price', factory: () => price, skipBusNotify: true }),
      ),
    )

  it('invalidates an entry in every process when one process deletes, clears or sets it', async () => {
    const [one, other] = [make(), make()]
    expect(await read(one, other)).toEqual([1, 1])
    price = 2
    expect(await read(one, other)).toEqual([1, 1])
    await one.delete({ key: 'price' })
    await expect.poll(() => read(one, other)).toEqual([2, 2])
    price = 3
    await other.clear()
    await expect.poll(() => read(one, other)).toEqual([3, 3])
    price = 4
    await one.set({ key: 'price', value: 4 })
    await expect.poll(() => read(one, other)).toEqual([4, 4])
  })

  it.each(['the root', 'a namespace'])('deletes by tag in every process, in %s', async (place) => {
    const caches = [make(), make()].map((each) =>
      place === 'the root' ? each : each.namespace('n'),
    )
    const options = { key: 'price', factory: () => price, tags: ['prices'], skipBusNotify: true }
    const readTagged = () => Promise.all(caches.map((each) => each.getOrSet(options)))
    for (const round of [2, 3]) {
      await readTagged()
      price = round
      await caches[0].deleteByTag({ tags: ['prices'] })
      await expect.poll(readTagged).toEqual([round, round])
    }
  })

  it('clears its in-memory cache when it may have missed a message', async () => {
    const cache = make('shop')
    const namespace = cache.namespace('prices')
    await cache.delete({ key: 'any' })
    expect(await read(cache, namespace)).toEqual([1, 1])
    price = 2
    miss('bentocache.notifications:all')
    expect(await read(cache, namespace)).toEqual([2, 2])
  })

  describe('in a process that has only read from the second-level cache,', () => {
    const key = 'price'
    const topic = 'bentocache.notifications:all'
    const directory = mkdtempSync(join(tmpdir(), 'hearsay-caches-'))
    const files = () => bentostore().useL2Layer(fileDriver({ directory, pruneInterval: false }))
    const make = (all: ReturnType<typeof files>) =>
      new BentoCache({ default: 'all', stores: { all }, prefix: 'shop' })
    const open = () => make(files().useL1Layer(memoryDriver()).useBus(hearsayBusDriver()))
    /** Nobody hears of it. */
    const change = (value: number) => make(files()).set({ key, value })
    afterAll(() => {
      rmSync(directory, { recursive: true })
    })

    it('clears its in-memory cache when it may have missed a message', async () => {
      await open().set({ key, value: 1 })
      const reader = open()
      expect(await reader.get({ key })).toBe(1)
      await change(2)
      expect(await reader.get({ key })).toBe(1)
      miss(topic)
      expect(await reader.get({ key })).toBe(2)
    })

    it('clears its in-memory cache when it has missed the first message about a namespace', async () => {
      await change(1)
      const reader = open()
      expect(await reader.get({ key })).toBe(1)
      await change(2)
      await internalsOf(cluster).map(topic).set('shop', 'another process')
      await expect.poll(() => reader.get({ key })).toBe(2)
    })
  })
})

describe('cacheable', () => {
  const make = (namespace: string) => inStep(new Cacheable({ namespace }))
  const values = (...caches: Cacheable[]) => Promise.all(caches.map((each) => each.get('price')))

  it('inStep refuses an object that is no cache', () => {
    expect(() => inStep({ namespace: 'shop' })).toThrow('inStep needs a cache')
  })

  it('inStep names a method that the release of cacheable lacks', () => {
    const cache = new Cacheable()
    cache.tags.removeKey = undefined
    expect(() => inStep(cache)).toThrow('inStep needs cache.tags.removeKey, which this release')
    expect(() => inStep({ sync: undefined })).toThrow('inStep needs cache.tags.getTags')
  })

  it('keeps a subclass in sync without calling its constructor again', async () => {
    const created = []
    class Prices extends Cacheable {
      constructor(name) {
        super({ namespace: 'shop' })
        created.push(name)
      }
    }
    const [one, other] = ['one', 'other'].map((name) => inStep(new Prices(name)))
    await one.set('price', 1)
    await expect.poll(() => values(other)).toEqual([1])
    expect(created).toEqual(['one', 'other'])
  })

  it.each([false, true])(
    'shares tagged values with a secondary store that is added later (nonBlocking: %s)',
    async (nonBlocking) => {
      const secondary = new Keyv()
      const errors = []
      const [one, other] = [0, 1].map(() => inStep(new Cacheable({ nonBlocking })))
      for (const cache of [one, other]) {
        cache.on('error', (error) => errors.push(error))
        cache.secondary = secondary
        cache.tags.enabled = true
      }
      for (const value of [1, 2]) {
        await one.set('price', value, { tags: ['prices'] })
        await expect.poll(() => other.primary.get('price')).toBe(value)
        await expect.poll(() => other.tags.getTags('price')).toEqual(['prices'])
        expect(await values(other)).toEqual([value])
        await one.tags.invalidateTag('prices')
        expect(await values(other, one)).toEqual([undefined, undefined])
      }
      expect(errors).toEqual([])
    },
  )

  it("gives a value that never expires no expiry elsewhere, despite the store's default", async () => {
    const [one, other] = [1, 2].map(() =>
      inStep(new Cacheable({ namespace: 'shop', primary: new Keyv({ ttl: 60_000 }) })),
    )
    await one.set('price', 1, Number.POSITIVE_INFINITY)
    await expect.poll(() => values(other)).toEqual([1])
    expect((await other.getRaw('price')).expires ?? 'never').toBe('never')
  })

  it("invalidates a value that never expires elsewhere, after the store's default time to live", async () => {
    const [one, other] = [1, 2].map(() =>
      inStep(new Cacheable({ tags: true, primary: new Keyv({ ttl: 60_000 }) })),
    )
    await one.set('price', 1, { ttl: Number.POSITIVE_INFINITY, tags: ['prices'] })
    await expect.poll(() => other.tags.getTags('price')).toEqual(['prices'])
    const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 60_001)
    onTestFinished(() => now.mockRestore())
    await other.tags.invalidateTag('prices')
    expect(await other.get('price')).toBeUndefined()
  })

  it('replicates sets and deletes to every process with the same namespace', async () => {
    const [one, other, stranger] = [make('shop'), make('shop'), make('other')]
    await stranger.set('price', 9)
    await one.set('price', 1)
    await expect.poll(() => values(one, other, stranger)).toEqual([1, 1, 9])
    await other.delete('price')
    await expect.poll(() => values(one, other, stranger)).toEqual([undefined, undefined, 9])
  })

  it('clears its in-memory cache when it may have missed a message', async () => {
    const cache = make('shop')
    await cache.set('price', 1)
    miss('cacheable')
    await expect.poll(() => values(cache)).toEqual([undefined])
  })

  it('clears every cache with the same namespace', async () => {
    const [one, other, stranger] = [make('shop'), make('shop'), make('other')]
    await stranger.set('price', 9)
    await one.set('price', 1)
    await expect.poll(() => values(other)).toEqual([1])
    await other.clear()
    await expect.poll(() => values(one, other, stranger)).toEqual([undefined, undefined, 9])
  })

  it.each([
    ['set', 'invalidateTag', 0, false],
    ['set', 'invalidateTag', 1, false],
    ['set', 'invalidateTag', 1, true],
    ['setMany', 'invalidateTags', 1, false],
  ])(
    'after %s, drops only the tagged values everywhere at %s in process %i (nonBlocking: %s)',
    async (set, invalidate, index, nonBlocking) => {
      const caches = [0, 1].map(() => inStep(new Cacheable({ tags: true, nonBlocking })))
      const items = ['price', 'stock'].map((key) => ({ key, value: 1, tags: [`${key}s`] }))
      if (set === 'setMany') await caches[0].setMany(items)
      else for (const { key, value, tags } of items) await caches[0].set(key, value, { tags })
      await expect.poll(() => caches[1].getMany(['price', 'stock'])).toEqual([1, 1])
      await caches[index].tags[invalidate](set === 'set' ? 'prices' : ['prices'])
      // Reading a stale key would delete it everywhere, and so hide a missing invalidation.
      await expect.poll(() => caches[1 - index].tags.isKeyStale('price')).toBe(true)
      expect(await caches[1 - index].getMany(['price', 'stock'])).toEqual([undefined, 1])
    },
  )

  it.each([
    ['delete', 'price'],
    ['deleteMany', ['price']],
  ])('passes on %s of a key that only other processes have', async (method, keys) => {
    const [one, other] = [0, 1].map(() => inStep(new Cacheable({ primary: new Keyv() })))
    await other.primary.set('price', 1)
    expect(await one[method](keys)).toBe(false)
    await expect.poll(() => values(other)).toEqual([undefined])
  })

  it('sends one message for each deleted key, whether or not it has the key', async () => {
    const cache = inStep(new Cacheable({ primary: new Keyv() }))
    const sent = []
    const topic = internalsOf(cluster).topic('cacheable')
    topic.subscribe(({ key }) => sent.push(key))
    await cache.primary.set('found', 1)
    await cache.delete('found')
    await cache.delete('missing')
    await cache.deleteMany(['one', 'two'])
    await cache.set('last', 1)
    await expect.poll(() => sent).toEqual(['found', 'missing', 'one', 'two', 'last'])
  })

  it('deletes the old value in other processes when the new one is too large to send', async () => {
    const [one, other] = [make('shop'), make('shop')]
    await one.set('price', 1)
    await expect.poll(() => values(other)).toEqual([1])
    await one.set('price', new Uint8Array(17 * 1_024 * 1_024))
    await expect.poll(() => values(other)).toEqual([undefined])
  })

  it('stops updating a cache that has disconnected', async () => {
    const [one, other] = [make('shop'), make('shop')]
    await other.disconnect()
    await one.set('price', 1)
    const last = make('shop')
    await one.set('price', 2)
    await expect.poll(() => values(other, last)).toEqual([undefined, 2])
  })
})

it.each([
  [
    'bentocache',
    `import { BentoCache, bentostore } from 'bentocache'
     import { memoryDriver } from 'bentocache/drivers/memory'
     import { hearsayBusDriver } from './packages/toolkit/src/adapters/bentocache.ts'
     const memory = bentostore().useL1Layer(memoryDriver()).useBus(hearsayBusDriver())
     await new BentoCache({ default: 'memory', stores: { memory } }).get({ key: 'price' })`,
  ],
  [
    'cacheable',
    `import { Cacheable } from 'cacheable'
     import { inStep } from './packages/toolkit/src/adapters/cacheable.ts'
     inStep(new Cacheable())`,
  ],
])(
  'a process exits and prints the reason when its %s adapter cannot join the cluster',
  async (_name, program) => {
    const { error, told } = await run(program, { HEARSAY_JOIN: '192.0.2.1' })
    expect(error).toMatchObject({ code: 1 })
    expect(told).toContain('192.0.2.1 is not a loopback address, and there is no gossip key')
  },
)

function run(program: string, environment: Record<string, string>) {
  const flags = ['--import', './scripts/typescript.mjs', '--input-type=module', '--eval', program]
  const cwd = join(import.meta.dirname, '../../../..')
  const env = { PATH: process.env['PATH'], ...environment }
  return new Promise<{ readonly error: unknown; readonly told: string }>((resolve) => {
    execFile(process.execPath, flags, { cwd, env }, (error, _output, told) => {
      resolve({ error, told })
    })
  })
}

it('bentocache keeps retrying its messages while joining the cluster fails', async () => {
  const bus = hearsayBusDriver({ cluster: Promise.reject(new Error('no join')) }).factory({})
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const publish = vi.fn(() => bus.publish('cache', {}).catch(({ message }) => message))
  bus.onReconnect(() => void publish())
  expect(await Promise.all([publish(), publish()])).toEqual(['no join', 'no join'])
  await vi.advanceTimersByTimeAsync(4_000)
  await bus.disconnect()
  await vi.advanceTimersByTimeAsync(4_000)
  vi.useRealTimers()
  expect(publish).toHaveBeenCalledTimes(4)
})
