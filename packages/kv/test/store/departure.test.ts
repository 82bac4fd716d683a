// @module-tag slow
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { VirtualCluster } from '../../../memberlist/test/shell/virtual-cluster.ts'
import { openGoExampleStore, openNativeStore } from '../../src/index.ts'
import { copyOf, handOverKeys } from '../../src/internal.ts'
import { kvLimits } from '../../src/limits.ts'
import { MemoryStorage } from '../storage/memory-storage.ts'

const members = new Map()
const cut = new Set()
let bytesPerMs = Number.POSITIVE_INFINITY
let cluster: VirtualCluster

beforeEach(() => {
  cluster = new VirtualCluster()
})
afterEach(async () => {
  const closing = Array.from(members.values(), ({ store }) => store[Symbol.asyncDispose]())
  await cluster.finish(Promise.all(closing))
  members.clear()
  cut.clear()
  bytesPerMs = Number.POSITIVE_INFINITY
  await cluster[Symbol.asyncDispose]()
})

/**
 * Links on which each message takes 100 ms, so that a burst is still on its way at the end. The large
 * messages to a member share one line, and small ones pass them.
 */
function linksOf(name, answers) {
  const freeAt = new Map()
  function crossingMs(to, { length }) {
    if (length <= kvLimits.pushBytes) return length / bytesPerMs
    const now = performance.now()
    freeAt.set(to, Math.max(now, freeAt.get(to) ?? now) + length / bytesPerMs)
    return freeAt.get(to) - now
  }
  return {
    answer: (question, answer) => answers.set(question, answer),
    ask: async (to, question, content) => {
      await new Promise((resolve) => setTimeout(resolve, 100 + crossingMs(to, content.data)))
      return cut.has(to) ? undefined : members.get(to)?.answers.get(question)?.(content, name)
    },
  }
}

async function start(open, ...names) {
  for (const name of names) {
    const [store, answers, warnings] = [await open(), new Map(), []]
    const list = await cluster.start(name, { delegate: store.delegate })
    list.announce({ links: { port: 1, lowest: 1, highest: 1, isStuck: false } })
    store.on('warning', ({ code, text }) => warnings.push(`${code}: ${text}`))
    await store.attach(list, linksOf(name, answers))
    if (members.size > 0) await cluster.join(list, [...members.values()][0].list)
    members.set(name, { list, store, answers, warnings })
  }
  const all = [...members.values()]
  await cluster.until(() => all.every(({ store }) => store.stats().peers === all.length - 1))
  return all
}

function write({ list, store }, count, bytes = 1_000) {
  const keys = Array.from({ length: count }, (_, index) => `${list.local.name}-${index}`)
  return Promise.all(keys.map((key) => store.put(key, Buffer.alloc(bytes, 'x'))))
}

async function end(...parts) {
  for (const part of parts) await part[Symbol.asyncDispose]()
}

describe('When a store leaves while its only peer is still copying its keys,', () => {
  async function copying() {
    const [goes] = await start(openNativeStore, 'goes')
    await cluster.finish(write(goes, 150, 100_000))
    const [, stays] = await start(openNativeStore, 'stays')
    const lost = () => copyOf(stays.store).copyAnswer().lost
    await cluster.until(() => stays.store.stats().keys > 0)
    const leave = async () => {
      await cluster.finish(goes.list.leave({ timeoutMs: 600 }))
      await cluster.until(() => stays.store.stats().peers === 0)
    }
    return { goes, stays, lost, leave }
  }

  test('the handover can take longer than the timeout of leave()', async () => {
    const { goes, stays, lost, leave } = await copying()
    await cluster.finish(handOverKeys(goes.store))
    await leave()
    expect([stays.store.stats().keys, lost(), goes.warnings]).toEqual([150, [], []])
  })

  test.each([
    ['the handover of an agent', handOverKeys],
    ['close()', (store) => store.close()],
  ])('%s lasts for as long as a slow copy advances', async (_, stop) => {
    const { goes, stays } = await copying()
    bytesPerMs = 400
    // A real link reports that a large message is still moving.
    for (const { list } of [goes, stays])
      vi.spyOn(list.internal.messages, 'stalledMs').mockReturnValue(0)
    const startedAt = performance.now()
    await cluster.finish(stop(goes.store))
    expect([stays.store.stats().keys, goes.warnings]).toEqual([150, []])
    expect(performance.now() - startedAt).toBeGreaterThan(30_000)
  })

  test('the handover goes on with a member that has joined meanwhile, if the first peer leaves', async () => {
    const { goes, stays } = await copying()
    bytesPerMs = 1_000
    const handover = handOverKeys(goes.store)
    const [, , late] = await start(openNativeStore, 'late')
    await cluster.finish(stays.list.leave({ timeoutMs: 600 }))
    expect(await cluster.finish(handover)).toEqual({ holders: ['late'], unfinished: [] })
    expect(late.store.stats().keys).toBe(150)
  })

  test('the peer reports the loss of the member that it was copying from, if the store leaves before the copy is complete', async () => {
    const { stays, lost, leave } = await copying()
    await leave()
    expect(stays.store.stats().keys).toBeLessThan(150)
    expect(lost()).toEqual(['goes'])
  })

  test('the store gives up the handover if the copy stalls', async () => {
    const { goes } = await copying()
    cut.add('stays').add('goes')
    const handover = await cluster.finish(handOverKeys(goes.store))
    expect(handover).toEqual({ holders: [], unfinished: ['stays'] })
    expect(goes.warnings).toEqual([expect.stringMatching(/not have reached stays within \d{4} ms/)])
  })
})

describe.each([
  ['native', openNativeStore],
  ['Go example', openGoExampleStore],
])('The %s store', (_, open) => {
  // Gossip of the Go example's wire must not be what saves the writes.
  const loseUpdates = () => {
    cluster.network.packetFate = (_from, _to, bytes) => (bytes.length > 100 ? 'lost' : 0)
  }

  test.each([
    ['its member leaves first', ({ list, store }) => end(list, store)],
    ['it is closed first', ({ list, store }) => end(store, list)],
    ['both happen at once', ({ list, store }) => Promise.all([end(list), end(store)])],
  ])('sends its writes to the other members if %s', async (_, close) => {
    const [stays, goes] = await start(open, 'stays', 'goes')
    loseUpdates()
    await write(goes, 1_500)
    await cluster.finish(close(goes))
    expect([stays.store.stats().keys, goes.warnings]).toEqual([1_500, []])
  })

  test('sends large values and writes that were not awaited before it stops', async () => {
    const [stays, goes] = await start(open, 'stays', 'goes')
    const written = write(goes, 3, 100_000)
    await cluster.finish(end(goes.list, goes.store))
    await written
    expect([stays.store.stats().keys, goes.warnings]).toEqual([3, []])
  })

  test('sends its writes to a member that stays, instead of relying on a peer that is also leaving', async () => {
    const [stays, ...others] = await start(open, 'stays', 'one', 'two')
    await Promise.all(others.map((each) => write(each, 30, 60_000)))
    await cluster.finish(Promise.all(others.map(({ list, store }) => end(list, store))))
    expect(stays.store.stats().keys).toBe(60)
  })

  test('leaves in time and warns if the other member has crashed', async () => {
    const [crashed, goes] = await start(open, 'crashed', 'goes')
    cut.add('crashed')
    await crashed.list.shutdown()
    await write(goes, 1)
    const startedAt = performance.now()
    await cluster.finish(end(goes.list, goes.store))
    expect(performance.now() - startedAt).toBeLessThanOrEqual(5_020)
    expect(goes.warnings).toEqual([expect.stringMatching(/^unsent: .* reached crashed within/)])
  })

  test('gives no warning when all members stop together', async () => {
    const all = await start(open, 'one', 'two')
    await Promise.all(all.map((each) => write(each, 10)))
    await cluster.finish(Promise.all(all.map(({ list, store }) => end(list, store))))
    expect(all.flatMap(({ warnings }) => warnings)).toEqual([])
  })

  test('replicates the writes that a beforeLeave task makes, and logs no warning', async () => {
    const [stays, goes] = await start(open, 'stays', 'goes')
    loseUpdates()
    goes.list.beforeLeave(async () => {
      await new Promise((resolve) => setTimeout(resolve, 1_000))
      await write(goes, 100)
    })
    await cluster.finish(end(goes.list, goes.store))
    expect([stays.store.stats().keys, goes.warnings]).toEqual([100, []])
  })

  test('refuses writes after its member has left, if it has no disk', async () => {
    const [, goes] = await start(open, 'stays', 'goes')
    await cluster.finish(goes.list.leave())
    await expect(write(goes, 1)).rejects.toMatchObject({ code: 'ERR_KV_CLOSED' })
  })

  test('warns of writes to its disk that were made after its member had left', async () => {
    const [, goes] = await start(() => open({ storage: new MemoryStorage() }), 'stays', 'goes')
    await cluster.finish(goes.list.leave())
    await cluster.finish(write(goes, 2))
    await cluster.finish(end(goes.store))
    expect(goes.warnings).toEqual([expect.stringMatching(/^unsent: 2 writes were made/)])
  })
})

test('A leaving native store stops at the timeout if a live member does not answer its handover', async () => {
  const [, goes] = await start(openNativeStore, 'deaf', 'goes')
  cut.add('deaf')
  await write(goes, 1)
  await cluster.finish(goes.list.leave({ timeoutMs: 1_000 }))
  expect(goes.warnings).toEqual([expect.stringMatching(/reached deaf within 600 ms/)])
})

test('A native store no longer counts as a peer once it is closed, even though its member keeps running', async () => {
  const [stays, closes] = await start(openNativeStore, 'stays', 'closes')
  await cluster.finish(end(closes.store))
  await cluster.elapse(200)
  expect([stays.store.stats().peers, stays.list.members.length]).toEqual([0, 2])
})

test("In the Go example's store, gossip of an older value does not overwrite a newer value sent over TCP", async () => {
  const [reader, writer] = await start(openGoExampleStore, 'reader', 'writer')
  await write(writer, 1, 10)
  await write(writer, 1, 10_000)
  await cluster.elapse(500)
  expect(reader.store.get('writer-0').value.length).toBe(10_000)
})
