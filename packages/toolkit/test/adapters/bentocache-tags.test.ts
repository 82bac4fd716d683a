// @module-tag slow
// After a `deleteByTag` at one replica, another must answer as a single cache without a bus does.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BentoCache, bentostore } from 'bentocache'
import { fileDriver } from 'bentocache/drivers/file'
import { memoryDriver } from 'bentocache/drivers/memory'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { hearsayBusDriver } from '../../src/adapters/bentocache.ts'
import { internalsOf } from '../../src/adapters/support/internals.ts'
import { virtualCluster } from './virtual.ts'

const TOPIC = 'bentocache.notifications:store'
const METHODS = Object.getOwnPropertyDescriptors(BentoCache.prototype)

beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'] }))
afterEach(() => void vi.useRealTimers())

function open(cluster, { config = {}, memory = {}, directory = undefined, ...more } = {}) {
  const { name = 'store', bus = cluster && hearsayBusDriver({ cluster }), isPlugin = true } = more
  const store = bentostore().useL1Layer(memoryDriver(memory))
  // biome-ignore lint/correctness/useHookAtTopLevel: This is not a React hook.
  if (directory) store.useL2Layer(fileDriver({ directory, pruneInterval: false }))
  // biome-ignore lint/correctness/useHookAtTopLevel: This is not a React hook.
  if (bus) store.useBus(bus)
  const stores = { unused: bentostore().useL1Layer(memoryDriver()), [name]: store }
  const plugins = bus && isPlugin ? [bus] : []
  const bento = new BentoCache({ default: 'unused', stores, plugins, ...config })
  onTestFinished(() => bento.disconnectAll())
  return bento.use(name)
}

async function start() {
  const { network, members } = await virtualCluster(2)
  const settle = async () => {
    await network.advance(1_000)
    vi.setSystemTime(Date.now() + 1_000)
  }
  return { members, settle }
}

const placesOf = (cache) => [cache, cache.namespace('a'), cache.namespace('a').namespace('b')]
const TAGS = { price: ['prices'], offer: ['news', 'prices'], title: ['news'], stock: [] }
const down = () => Promise.reject(new Error('The source is down.'))

async function readAll(cache, factory) {
  const answers = []
  for (const place of placesOf(cache)) {
    for (const [key, tags] of Object.entries(TAGS)) {
      const options = { key, tags, factory, ttl: '1h', skipBusNotify: true }
      answers.push(await Promise.try(() => place.getOrSet(options)).catch(() => 'failed'))
    }
  }
  return answers
}

const serializer = {
  serialize: (value) => `!${JSON.stringify(value)}`,
  deserialize: (text) => JSON.parse(text.slice(1)),
}

it.each([
  ['the root', 0, {}],
  ['a namespace', 1, {}],
  ['a nested namespace', 2, {}],
  ['a cache with grace values', 0, { config: { grace: '6h', graceBackoff: 0, timeout: '1m' } }],
  ['a cache whose prefix has a colon', 1, { config: { prefix: 'my:shop' } }],
  ['a store whose name has a colon', 0, { name: 'my:store' }],
  ['a cache without a prefix', 0, { config: { prefix: '' } }],
  ['a namespace of a cache without a prefix', 1, { config: { prefix: '' } }],
  ['a cache with its own serializer', 0, { config: { serializer } }],
  ['a cache that does not serialize', 0, { memory: { serialize: false } }],
])('deleteByTag in %s drops only the tagged values at another replica', async (_, place, setup) => {
  const { members, settle } = await start()
  const observe = async (writer, reader) => {
    await settle()
    const answers = [await readAll(reader, () => 0)]
    for (const round of [1, 2]) {
      await settle()
      await placesOf(writer)[place].deleteByTag({ tags: ['prices'] })
      await settle()
      answers.push(await readAll(reader, down), await readAll(reader, () => round))
    }
    return answers
  }
  const single = open(undefined, setup)
  const expected = await observe(single, single)
  expect(expected.at(-1).filter((value) => value === 2)).toHaveLength(2)
  expect(await observe(open(members[0], setup), open(members[1], setup))).toEqual(expected)
})

const price = { key: 'price', tags: ['prices'], ttl: '1y', skipBusNotify: true }

it('deleteByTag leaves a cache with another prefix alone', async () => {
  const { members, settle } = await start()
  const [one, other] = ['shop', 'blog'].map((prefix, at) =>
    open(members[at], { config: { prefix } }),
  )
  await other.set({ ...price, value: 1 })
  await settle()
  await one.deleteByTag({ tags: ['prices'] })
  await settle()
  expect(await other.get(price)).toBe(1)
})

it('deleteByTag sends only its own message, in its released form', async () => {
  const { members, settle } = await start()
  const [one] = members.map((cluster) => open(cluster))
  const sent = []
  internalsOf(members[0])
    .topic(TOPIC)
    .subscribe(({ message }) => sent.push(message))
  await settle()
  await one.deleteByTag({ tags: ['prices'] })
  await settle()
  expect(sent).toEqual([{ type: 'set', keys: ['___bc:t:prices'], namespace: 'bentocache' }])
})

it.each([
  ['drops the tagged value', undefined, true],
  ['drops the tagged value without the plugin', undefined, false],
  ['keeps a value that is written before its message arrives', 2, true],
  ['keeps that value without the plugin', 2, false],
])('with an L2 cache, deleteByTag %s', async (_, value, isPlugin) => {
  const { members, settle } = await start()
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-tags-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const [one, other] = members.map((cluster) => open(cluster, { directory, isPlugin }))
  await other.set({ ...price, value: 1 })
  await other.get(price)
  await settle()
  await one.deleteByTag({ tags: ['prices'] })
  vi.setSystemTime(Date.now() + 1)
  if (value) await one.set({ ...price, value, skipBusNotify: false })
  await settle()
  expect(await other.get(price)).toBe(value)
})

describe('deleteByTag at a replica that cannot reach its cache', () => {
  /** Returns a tagged and an untagged value of each reader, after the writer's `deleteByTag`. */
  async function afterDeletion(settle, writer, ...readers) {
    for (const reader of readers) {
      await reader.set({ ...price, value: 1 })
      await reader.set({ ...price, key: 'stock', tags: [], value: 1 })
    }
    await settle()
    await writer.deleteByTag({ tags: ['prices'] })
    await settle()
    const keys = ['price', 'stock']
    return Promise.all(readers.flatMap((reader) => keys.map((key) => reader.get({ key }))))
  }

  it.each([0, 1, 2])('clears only namespace %i and those inside it', async (place) => {
    const { members, settle } = await start()
    const [one, other] = members.map((cluster) => placesOf(open(cluster, { isPlugin: false })))
    expect(await afterDeletion(settle, one[place], ...other)).toEqual(
      other.flatMap((_, at) => (at < place ? [1, 1] : [undefined, undefined])),
    )
  })

  it('clears the namespace if the driver is the plugin of another BentoCache', async () => {
    const { members, settle } = await start()
    const bus = hearsayBusDriver({ cluster: members[1] })
    const readers = [true, false].map((isPlugin) => open(members[1], { bus, isPlugin }))
    const values = await afterDeletion(settle, open(members[0]), ...readers)
    expect(values).toEqual([undefined, 1, undefined, undefined])
  })

  it('clears the namespace only while the cache fails', async () => {
    const { members, settle } = await start()
    const [one, other] = members.map((cluster) => open(cluster))
    vi.spyOn(other, 'setForever').mockImplementationOnce(down)
    expect(await afterDeletion(settle, one, other)).toEqual([undefined, undefined])
    expect(await afterDeletion(settle, one, other)).toEqual([undefined, 1])
  })
})

it('a cache that has missed a message clears a namespace when it is first recorded', async () => {
  const { members, settle } = await start()
  const [one, other] = members.map((cluster) => open(cluster))
  await other.set({ ...price, value: 1 })
  await settle()
  internalsOf(members[1]).topic(TOPIC).missed({ from: 'other', reason: 'missed' })
  await one.delete({ key: 'another' })
  await settle()
  expect(await other.get(price)).toBeUndefined()
})

it('hearsayBusDriver leaves the class BentoCache unchanged', async () => {
  const { members } = await start()
  open(members[0])
  expect(Object.getOwnPropertyDescriptors(BentoCache.prototype)).toEqual(METHODS)
})

describe('a bentocache bus', () => {
  const deletion = (namespace) => ({ type: 'delete', keys: ['price'], namespace })

  async function subscribed() {
    const { members, settle } = await start()
    const [bus, other] = members.map((cluster, at) =>
      hearsayBusDriver({ cluster }).factory({}).setId(`bus ${at}`),
    )
    const heard = []
    await Promise.all([bus.subscribe(TOPIC, (message) => heard.push(message)), settle()])
    const publish = (from, message) => Promise.all([from.publish(TOPIC, message), settle()])
    return { internals: internalsOf(members[0]), bus, other, heard, publish, settle }
  }

  it('passes on nothing for its own first message about a namespace', async () => {
    const { bus, heard, publish } = await subscribed()
    await publish(bus, deletion('shop'))
    expect(heard).toEqual([])
  })

  it.each([
    ['set', 'price'],
    ['delete', '___bc:t:prices'],
  ])("passes on another bus's %s of %s unchanged", async (type, key) => {
    const { other, heard, publish } = await subscribed()
    const message = { type, keys: [key], namespace: 'shop' }
    await publish(other, message)
    expect(heard).toEqual([message])
  })

  it('goes on passing messages on after it has missed one', async () => {
    const { internals, other, heard, publish } = await subscribed()
    internals.topic(TOPIC).missed({ from: 'other', reason: 'missed' })
    await publish(other, deletion('shop'))
    expect(heard).toContainEqual(deletion('shop'))
  })

  it('remembers only 1,000 namespaces, and clears a further one when it is recorded', async () => {
    const { internals, other, heard, publish, settle } = await subscribed()
    for (let user = 0; user < 1_000; user++) {
      void internals.topic(TOPIC).publish({ by: 'bus 1', message: deletion(`user ${user}`) })
    }
    await settle()
    await publish(other, deletion('shop'))
    expect(heard).toContainEqual({ type: 'clear', keys: [], namespace: 'shop' })
  })
})
