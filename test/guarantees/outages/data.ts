import { BentoCache, bentostore } from 'bentocache'
import { memoryDriver } from 'bentocache/drivers/memory'
import { Cacheable } from 'cacheable'
import { hearsayBusDriver } from '../../../packages/toolkit/src/adapters/bentocache.ts'
import { inStep } from '../../../packages/toolkit/src/adapters/cacheable.ts'
import { TagLog } from '../../../packages/toolkit/src/adapters/next/tag-log.ts'
import type { Cluster } from '../../../packages/toolkit/src/index.ts'
import type { VirtualProcess } from '../../../packages/toolkit/src/testing/virtual-process.ts'
import {
  allowing,
  differing,
  expectSame,
  perProcess,
  type Scene,
  sleepAt,
  type Use,
  type Uses,
} from './scene.ts'

/** Every process gets all writes and deletes of both sides, and its events agree. */
function maps({ all, world }: Scene, options: { acks?: number; ttlMs?: number }): Use {
  const name = `flags ${JSON.stringify(options)}`
  const expected = new Map<string, number>()
  let count = 0
  const stateAt = perProcess(all, ({ cluster }) => {
    const told = new Map<string, number>()
    cluster.map<number>(name).on('change', ({ key, value }) => {
      if (value === undefined) told.delete(key)
      else told.set(key, value)
    })
    return { told, lastKey: 'none' }
  })
  // A write that times out has still been made, and reaches the others later.
  const step = (process: VirtualProcess): Promise<unknown> => {
    const map = process.cluster.map<number>(name)
    const [former, key] = [stateAt(process).lastKey, `key ${++count}`]
    stateAt(process).lastKey = key
    expected.set(key, count).delete(former)
    const writes = [map.set(key, count, options), map.delete(former, { acks: options.acks })]
    return Promise.all(writes).catch(allowing('ERR_TIMEOUT'))
  }
  for (const process of all) void step(process)
  const sorted = (entries: Iterable<unknown>): string[] => Array.from(entries, String).sort()
  const unsettled = (): string | undefined =>
    differing(all, 'the map', (each) => sorted(each.cluster.map(name)), sorted(expected)) ??
    differing(all, 'events for', (each) => sorted(stateAt(each).told), sorted(expected))
  return {
    step,
    unsettled,
    probe: async () => {
      await Promise.all(all.map(step))
      await world.advance(100)
    },
  }
}

interface Cache {
  set(key: string, value: string): Promise<unknown>
  /** Stores a value as after a cache miss, of which the other processes need not hear. */
  fill(key: string, value: string): Promise<unknown>
  get(key: string): Promise<unknown>
  delete(key: string): Promise<unknown>
  close(): Promise<unknown>
}

function cacheable(cluster: Cluster): Cache {
  const cache = inStep(new Cacheable(), { cluster })
  return {
    set: (key, value) => cache.set(key, value),
    fill: (key, value) => cache.primary.set(key, value),
    get: (key) => cache.get(key),
    delete: (key) => cache.delete(key),
    close: () => cache.disconnect(),
  }
}

function bentocache(cluster: Cluster): Cache {
  const memory = bentostore().useL1Layer(memoryDriver()).useBus(hearsayBusDriver({ cluster }))
  const cache = new BentoCache({ default: 'memory', stores: { memory }, ttl: '1d' })
  cache.use('memory')
  return {
    set: (key, value) => cache.set({ key, value }),
    fill: (key, value) => cache.set({ key, value, skipBusNotify: true }),
    get: (key) => cache.get({ key }),
    delete: (key) => cache.delete({ key }),
    close: () => cache.disconnectAll(),
  }
}

/** No process serves a value that another has replaced or deleted. */
async function caches(scene: Scene, open: (cluster: Cluster) => Cache): Promise<Use> {
  const { all, world, fail } = scene
  const cacheAt = perProcess(all, ({ cluster }) => open(cluster))
  const keys = all.flatMap(({ name }) => [`set by ${name}`, `deleted by ${name}`])
  const fill = async (): Promise<void> => {
    for (const process of all) {
      for (const key of keys) await cacheAt(process).fill(key, 'old')
      expectSame(scene, 'the cached value', await cacheAt(process).get(keys[0]), 'old')
    }
  }
  const change = (process: VirtualProcess): Promise<unknown> =>
    Promise.all([
      cacheAt(process).set(`set by ${process.name}`, 'new'),
      cacheAt(process).delete(`deleted by ${process.name}`),
    ])
  const expectFresh = async (when: string): Promise<void> => {
    for (const process of all) {
      for (const key of keys) {
        if ((await cacheAt(process).get(key)) === 'old')
          fail(`${process.name} serves the value that was ${key} ${when}`)
      }
    }
  }
  // A namespace's first message clears the other caches, which would hide a lost message.
  await Promise.all(all.map(change))
  await world.advance(500)
  await fill()
  return {
    once: change,
    probe: async () => {
      await expectFresh('during the outage')
      await fill()
      await Promise.all(all.map(change))
      await world.advance(100)
      await expectFresh('after the outage')
      for (const process of all) await cacheAt(process).close()
    },
  }
}

/** Next.js has one cache in a process, so this uses the adapter's log of revalidations directly. */
async function nextTags({ all }: Scene): Promise<Use> {
  const tags: string[] = []
  const stateAt = perProcess(all, ({ cluster }) => {
    const applied: string[] = []
    return { applied, log: new TagLog(cluster, async (some) => void applied.push(...some)) }
  })
  for (const process of all) await stateAt(process).log.start()
  const step = (process: VirtualProcess): Promise<void> => {
    const tag = `tag ${tags.length}`
    tags.push(tag)
    stateAt(process).applied.push(tag)
    return stateAt(process).log.add([tag], undefined)
  }
  const lackingAt = (process: VirtualProcess) =>
    tags.filter((tag) => !stateAt(process).applied.includes(tag))
  return {
    step,
    unsettled: () => differing(all, 'not revalidated', lackingAt, []),
    probe: async () => void (await Promise.all(all.map(step))),
  }
}

/**
 * A reader gets a stream's chunks in order, or an error. Afterwards every process can read every
 * stream, including one that replaced another during the outage.
 */
async function streams(scene: Scene): Promise<Use> {
  const { all } = scene
  const answersAt = ({ cluster }: VirtualProcess) => cluster.streams<number>('answers')
  const numbers = (length: number): number[] => Array.from({ length }, (_, index) => index)
  const start = (process: VirtualProcess, id: string, length: number): Promise<void> =>
    answersAt(process).start(id, async function* () {
      for (const number of numbers(length)) {
        await sleepAt(process, 1_000)
        yield number
      }
    })
  const read = async (process: VirtualProcess, id: string, length: number): Promise<void> => {
    const chunks: number[] = []
    for await (const { data } of (await answersAt(process).read(id)) ?? []) chunks.push(data)
    expectSame(scene, `${process.name} reads "${id}" as`, chunks, numbers(length))
  }
  const nextOf = (process: VirtualProcess) => all[(all.indexOf(process) + 1) % all.length]
  for (const process of all) await start(process, `replaced by ${nextOf(process).name}`, 1)
  return {
    begin: async (process) => {
      const id = `running at ${process.name}`
      await start(process, id, 18)
      await read(nextOf(process), id, 18).catch(allowing('ERR_MEMBER_GONE', 'ERR_TIMEOUT'))
    },
    once: (process) => start(process, `replaced by ${process.name}`, 2),
    probe: async () => {
      for (const process of all) {
        for (const { name } of all) {
          await read(process, `running at ${name}`, 18)
          await read(process, `replaced by ${name}`, 2)
        }
      }
    },
  }
}

export const dataUses: Uses = {
  maps: { covers: ['map'], start: (scene) => maps(scene, {}) },
  'maps with acks: 0 and ttlMs': {
    covers: [],
    start: (scene) => maps(scene, { acks: 0, ttlMs: 600_000 }),
  },
  'maps with acks of all': {
    covers: [],
    start: (scene) => maps(scene, { acks: scene.others.length }),
  },
  cacheable: { covers: ['cacheable'], start: (scene) => caches(scene, cacheable) },
  bentocache: { covers: ['bentocache'], start: (scene) => caches(scene, bentocache) },
  next: { covers: ['next'], start: nextTags },
  streams: { covers: ['streams'], start: streams },
}
