// @module-tag slow
import { Buffer } from 'node:buffer'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { openNativeStore } from '../../src/index.ts'
import { writeIf } from '../../src/internal.ts'
import { kvLimits } from '../../src/limits.ts'
import { MemoryStorage } from '../storage/memory-storage.ts'
import { virtualHosts } from './hosts.ts'

const absent = { ifAbsent: true }
const read = (store, key = 'key') => store.get(key)?.value.toString()

/** Stores that have found each other. Each argument has the options of one. */
async function joined(...options) {
  const { cluster, cut, start } = virtualHosts()
  const hosts = []
  for (const each of options) {
    hosts.push(await start(hosts.length + 1, openNativeStore(each)))
    if (hosts.length > 1) await hosts.at(-1).join(1)
  }
  await cluster.elapse(3_000)
  const stores = hosts.map(({ store }) => store)
  const errorOf = (promise) => cluster.finish(promise.catch((error) => error))
  const codeOf = (promise) => promise.then(() => 'written').catch(({ code }) => code)
  const codesOf = (...promises) => cluster.finish(Promise.all(promises.map(codeOf)))
  /** Writes at the second store, so that the first one misses the push. */
  async function unseen(write) {
    cut.add('host1')
    const result = await cluster.finish(write(stores[1]))
    await cluster.elapse(150)
    cut.clear()
    return result
  }
  async function shared(value = 'first') {
    const { version } = await cluster.finish(stores[0].put('key', value))
    await cluster.elapse(3_000)
    return { ifVersion: version }
  }
  return { cluster, cut, start, hosts, stores, errorOf, codesOf, unseen, shared }
}

describe('A conditional write at a member that has missed a write', () => {
  it.for([
    ['small', 'newer'],
    ['too large to be pushed', 'x'.repeat(200_000)],
  ])('is refused, and the next read has the newer value, which is %s', async ([, value]) => {
    const { stores, errorOf, unseen, shared } = await joined({}, {})
    const first = await shared()
    const { version } = await unseen((store) => store.put('key', value))
    const error = await errorOf(stores[0].put('key', 'mine', first))
    expect(error).toMatchObject({ code: 'ERR_KV_CONDITION', data: { version } })
    expect(read(stores[0])).toBe(value)
  })

  it('does not rely on a proposal that was sent before it began', async () => {
    const { cluster, stores, codesOf } = await joined({}, {})
    const earlier = stores[0].put('key', 'mine', { ifVersion: 'unknown' })
    await cluster.elapse(150)
    await cluster.finish(stores[1].put('key', 'theirs'))
    const codes = await codesOf(earlier, stores[0].put('key', 'mine', absent))
    expect(codes).toEqual(['ERR_KV_CONDITION', 'ERR_KV_CONDITION'])
  })

  it('is refused if it expects no key', async () => {
    const { stores, codesOf, unseen } = await joined({}, {})
    await unseen((store) => store.put('key', 'theirs'))
    expect(await codesOf(stores[0].put('key', 'mine', absent))).toEqual(['ERR_KV_CONDITION'])
  })

  it('succeeds with the version that it has missed', async () => {
    const { stores, errorOf, unseen } = await joined({}, {})
    const { version } = await unseen((store) => store.put('key', 'theirs'))
    const result = await errorOf(stores[0].delete('key', { ifVersion: version }))
    expect(result).toMatchObject({ existed: true, holders: ['host2'] })
  })

  it('succeeds if it expects no key, and has missed the delete', async () => {
    const { stores, codesOf, unseen, shared } = await joined({}, {})
    await shared()
    await unseen((store) => store.delete('key'))
    expect(await codesOf(stores[0].put('key', 'mine', absent))).toEqual(['written'])
  })

  it.for([80_000, 200_000])('fails as full if the newer %i bytes do not fit', async (bytes) => {
    const { stores, codesOf, unseen, shared } = await joined({ maxBytes: 65_536 }, {})
    const first = await shared()
    await unseen((store) => store.put('key', Buffer.alloc(bytes)))
    expect(await codesOf(stores[0].put('key', 'mine', first))).toEqual(['ERR_KV_FULL'])
  })

  it('fetches a newer value that fits, although the store is too full for another key', async () => {
    const { cluster, stores, codesOf, unseen, shared } = await joined({ maxBytes: 500_000 }, {})
    await cluster.finish(stores[1].put('other', Buffer.alloc(600_000)))
    const first = await shared()
    expect(stores[0].stats().full).toBe(true)
    await unseen((store) => store.put('key', Buffer.alloc(200_000)))
    expect(await codesOf(stores[0].put('key', 'mine', first))).toEqual(['ERR_KV_CONDITION'])
  })

  it('succeeds if the newest value fits, although the one before did not', async () => {
    const { cluster, stores, codesOf, unseen } = await joined({ maxBytes: 65_536 }, {})
    await cluster.finish(stores[1].put('key', Buffer.alloc(200_000)))
    await cluster.until(() => stores[0].stats().full)
    const { version } = await unseen((store) => store.put('key', 'small'))
    expect(await codesOf(stores[0].put('key', 'mine', { ifVersion: version }))).toEqual(['written'])
  })

  it('does not bring back a key whose deletion the other member has forgotten', async () => {
    const brief = { tombstoneLifeMs: 5_000 }
    const { cluster, cut, stores, codesOf, shared } = await joined(brief, brief)
    const first = await shared()
    cut.add('host1')
    await cluster.finish(stores[1].delete('key'))
    await cluster.elapse(8_000)
    cut.clear()
    const writing = stores[0].put('key', 'mine', { ...first, timeoutMs: 20_000 })
    expect(await codesOf(writing)).toEqual(['ERR_KV_CONDITION'])
  })
})

describe('Conditional writes at several members', () => {
  it.for([0, 50, 150])('have one winner if they begin %i ms apart', async (gapMs) => {
    const { cluster, stores, shared } = await joined({}, {}, {})
    const first = await shared()
    const writes = []
    for (const store of stores.toReversed()) {
      writes.push(store.put('key', 'next', first).then(Boolean, ({ code }) => code))
      await cluster.elapse(gapMs)
    }
    const outcomes = await cluster.finish(Promise.all(writes))
    expect(outcomes.sort()).toEqual(['ERR_KV_CONDITION', 'ERR_KV_CONDITION', true])
  })

  it('are refused within one round trip if the key exists', async () => {
    const { stores, codesOf, shared } = await joined({}, {}, {})
    await shared()
    const writes = stores.map((store) => store.put('key', '', { ...absent, timeoutMs: 300 }))
    expect(new Set(await codesOf(...writes))).toEqual(new Set(['ERR_KV_CONDITION']))
  })

  it('share one proposal if they are made in one turn', async () => {
    const { stores, codesOf } = await joined({}, {})
    const before = stores[1].stats().messagesReceived
    await codesOf(...Array.from({ length: 100 }, (_, key) => stores[0].put(`${key}`, '', absent)))
    expect(stores[1].stats().messagesReceived - before).toBeLessThan(5)
  })

  it('all succeed if they need more proposals than may be open', async () => {
    const { stores, codesOf } = await joined({}, {})
    const writes = Array.from({ length: 5_000 }, (_, key) => stores[0].put(`${key}`, '', absent))
    expect(new Set(await codesOf(...writes))).toEqual(new Set(['written']))
  })

  it('are not held up by a client that keeps repeating an old version', async () => {
    const { cluster, stores, codesOf, shared } = await joined({}, {})
    const old = await shared()
    const current = await shared('second')
    const timer = setInterval(() => void stores[1].put('key', '', old).catch(() => undefined), 1)
    await cluster.elapse(20)
    const codes = await codesOf(stores[0].put('key', 'third', { ...current, timeoutMs: 250 }))
    clearInterval(timer)
    expect(codes).toEqual(['written'])
  })
})

describe('A conditional write while a listed store does not answer', () => {
  async function silent() {
    const scene = await joined({}, {}, {})
    scene.cut.add('host3')
    return { ...scene, store: scene.stores[0] }
  }

  it('names that store and the remedy', async () => {
    const { store, errorOf } = await silent()
    const error = await errorOf(store.put('key', 'mine', absent))
    expect(error).toMatchObject({ code: 'ERR_KV_TIMEOUT', data: { awaited: ['host3'] } })
    expect(error.message).toMatch(/with host3 .* Try again.* declared failed.* link port/)
  })

  it('writes nothing after its timeout, even when the store answers again', async () => {
    const { cluster, cut, store, errorOf } = await silent()
    await errorOf(store.put('key', 'mine', absent))
    cut.clear()
    await cluster.elapse(3_000)
    expect(read(store)).toBeUndefined()
  })

  it('succeeds if the store answers a repeated proposal', async () => {
    const { cut, store, codesOf } = await silent()
    setTimeout(() => cut.clear(), 1_000)
    expect(await codesOf(store.put('key', 'mine', absent))).toEqual(['written'])
  })

  it('waits once more if its own process was blocked at the timeout', async () => {
    const { cluster, cut, store, codesOf } = await silent()
    const writing = store.put('key', 'mine', absent)
    const { clock } = store.driver.runtime
    const { now } = clock
    const late = vi.spyOn(clock, 'now').mockImplementation(() => now() + 500)
    onTestFinished(() => late.mockRestore())
    await cluster.elapse(2_100)
    cut.clear()
    expect(await codesOf(writing)).toEqual(['written'])
  })

  it('succeeds once the store is declared failed', async () => {
    const { hosts, store, codesOf } = await silent()
    void hosts[2].list.shutdown()
    const writing = store.put('key', 'mine', { ...absent, timeoutMs: 30_000 })
    expect(await codesOf(writing)).toEqual(['written'])
  })

  it('still waits for a store that has returned, although its link has not', async () => {
    const { cluster, hosts, store, codesOf } = await silent()
    for (const map of [false, true]) {
      hosts[2].list.announce({ map, answersConditions: true })
      await cluster.elapse(2_000)
    }
    expect(await codesOf(store.put('key', 'mine', absent))).toEqual(['ERR_KV_TIMEOUT'])
  })

  it('succeeds if the store does not announce that it answers', async () => {
    const { cluster, hosts, store, codesOf } = await silent()
    hosts[2].list.announce({ answersConditions: false })
    await cluster.elapse(1_000)
    expect(await codesOf(store.put('key', 'mine', absent))).toEqual(['written'])
  })

  it('succeeds if no link to the store has ever worked', async () => {
    const { cut, start, stores, codesOf } = await joined({})
    cut.add('host2')
    await (await start(2, openNativeStore())).join(1)
    expect(await codesOf(stores[0].put('key', 'mine', absent))).toEqual(['written'])
  })

  it('is refused at once if this member has a newer version', async () => {
    const { store, codesOf, shared } = await silent()
    const old = await shared()
    await shared('second')
    expect(await codesOf(store.put('key', 'mine', old))).toEqual(['ERR_KV_CONDITION'])
  })

  it('ends with its signal, and writes nothing', async () => {
    const { cluster, cut, store, errorOf } = await silent()
    const aborter = new AbortController()
    setTimeout(() => aborter.abort(), 300)
    const error = await errorOf(store.put('key', 'mine', { ...absent, signal: aborter.signal }))
    cut.clear()
    await cluster.elapse(1_000)
    expect(error.code).toBe('ERR_KV_ABORTED')
    expect(error.data).toStrictEqual({ key: 'key' })
    expect(read(store)).toBeUndefined()
  })

  it('does not keep its closing store from handing over earlier writes', async () => {
    const { cluster, cut, store, stores, codesOf } = await silent()
    cut.add('host2')
    await cluster.finish(store.put('earlier', 'value'))
    await cluster.elapse(150)
    cut.delete('host2')
    const handOver = vi.spyOn(store.driver, 'handOver')
    await codesOf(store.put('key', 'mine', { ...absent, timeoutMs: 30_000 }), store.close())
    expect(handOver).toHaveBeenCalledWith('host2')
    expect(read(stores[1], 'earlier')).toBe('value')
  })

  it('ends when its own store has closed', async () => {
    const { store, codesOf } = await silent()
    const writing = store.put('key', 'mine', { ...absent, timeoutMs: 30_000 })
    void store.close()
    expect(await codesOf(writing)).toEqual(['ERR_KV_CLOSED'])
  })

  it('does not let a write of the same turn succeed when it is too late to hand it over', async () => {
    const { store, codesOf } = await silent()
    const writing = store.put('key', 'mine', { ...absent, timeoutMs: 30_000 })
    const plain = store.put('key', 'plain')
    void store.close()
    expect(await codesOf(writing, plain)).toEqual(['ERR_KV_CLOSED', 'ERR_KV_CLOSED'])
  })

  it.for([
    ['askedWrites', 2],
    ['waitingBytes', 6],
  ])('is refused beyond the limit %s', async ([name, limit]) => {
    const { store, codesOf } = await silent()
    const usual = kvLimits[name]
    onTestFinished(() => void Object.assign(kvLimits, { [name]: usual }))
    kvLimits[name] = limit
    const codes = await codesOf(...['a', 'b', 'c'].map((key) => store.put(key, 'mine', absent)))
    expect(codes).toEqual(['ERR_KV_TIMEOUT', 'ERR_KV_TIMEOUT', 'ERR_KV_OVERLOAD'])
  })

  it('does not delay a later write of the key, and is refused so as not to undo it', async () => {
    const { cluster, cut, store, codesOf } = await silent()
    const writing = store.put('key', 'mine', absent)
    await cluster.elapse(10)
    const deleting = store.delete('key')
    cut.clear()
    expect(await codesOf(writing, deleting)).toEqual(['ERR_KV_CONDITION', 'written'])
  })

  it('lets a write of the same turn go ahead when a later write overtakes both', async () => {
    const { cluster, store, codesOf } = await silent()
    const writes = [store.put('key', 'mine', absent), store.put('key', 'plain')]
    await cluster.elapse(10)
    const codes = await codesOf(...writes, store.put('key', 'later'))
    expect(codes).toEqual(['ERR_KV_CONDITION', 'written', 'written'])
    expect(read(store)).toBe('later')
  })

  it('lets a write of the same turn go ahead after its timeout', async () => {
    const { store, codesOf } = await silent()
    const codes = await codesOf(store.put('key', 'mine', absent), store.put('key', 'plain'))
    expect(codes).toEqual(['ERR_KV_TIMEOUT', 'written'])
  })

  it("does not delay another client's write of the key at a server", async () => {
    const { store, codesOf } = await silent()
    const writing = writeIf(store, 'key', Buffer.from('mine'), absent, () => undefined)
    const plain = store.put('key', 'plain')
    expect(read(store)).toBe('plain')
    await codesOf(writing, plain)
  })
})

describe('A conditional write', () => {
  it('takes effect in the order of the calls of its turn', async () => {
    const { stores, cluster } = await joined({}, {})
    const [store] = stores
    const writes = [
      store.put('key', 'a', absent),
      store.delete('key'),
      store.put('key', 'b', absent),
      store.put('key', 'c'),
    ]
    const results = await cluster.finish(Promise.all(writes))
    expect(results.map(({ existed }) => existed)).toEqual([false, true, false, true])
    expect(read(store)).toBe('c')
  })

  it('takes effect within the call at a lone member', async () => {
    const { stores, codesOf } = await joined({})
    const writing = stores[0].put('key', 'mine', absent)
    expect(read(stores[0])).toBe('mine')
    await codesOf(writing)
  })

  it('copies its value within the call', async () => {
    const { stores, codesOf } = await joined({}, {})
    const value = Buffer.from('mine')
    const writing = stores[0].put('key', value, absent)
    value.fill(0)
    await codesOf(writing)
    expect(read(stores[0])).toBe('mine')
  })

  it('waits for its acks', async () => {
    const { stores, errorOf } = await joined({}, {})
    const { holders } = await errorOf(stores[0].put('key', 'mine', { ...absent, acks: 1 }))
    expect(holders).toEqual(['host2'])
  })

  it('reaches the others if its store is closed while it waits', async () => {
    const { cluster, cut, stores } = await joined({}, {}, {})
    const writing = stores[0].put('key', 'mine', absent)
    cut.add('host3')
    vi.spyOn(stores[0].driver, 'handOver').mockResolvedValueOnce(true).mockResolvedValueOnce(true)
    setTimeout(() => cut.clear(), 500)
    await cluster.finish(Promise.all([writing, stores[0].close()]))
    expect(read(stores[1])).toBe('mine')
  })

  it('gets an answer from a full store', async () => {
    const { stores, codesOf, shared } = await joined({}, { maxBytes: 65_536 })
    const first = await shared('x'.repeat(80_000))
    expect(stores[1].stats().full).toBe(true)
    expect(await codesOf(stores[0].put('key', 'mine', first))).toEqual(['written'])
  })

  it('gets an answer from a store that is closing', async () => {
    const { cut, stores, codesOf } = await joined({}, {}, {})
    await codesOf(stores[1].put('other', 'value'))
    cut.add('host3')
    void stores[1].close()
    const error = stores[0].put('key', '', { ...absent, timeoutMs: 500 }).catch((each) => each)
    await codesOf(error)
    expect((await error).data.awaited).toEqual(['host3'])
  })

  it("does not learn of a write that another member's disk then refuses", async () => {
    const storage = new MemoryStorage()
    const { stores, codesOf } = await joined({}, { storage })
    storage.write = () => new Promise((_, reject) => setTimeout(reject, 500, new Error('full')))
    const codes = await codesOf(stores[0].put('key', 'mine', absent), stores[1].put('key', 'lost'))
    expect(codes).toEqual(['written', 'ERR_KV_STORAGE'])
  })

  it('is refused if its own disk has begun to fail while it waited', async () => {
    const storage = new MemoryStorage()
    const { stores, codesOf } = await joined({ storage }, {})
    storage.write = () => Promise.reject(new Error('full'))
    await codesOf(stores[0].put('key', 'mine', absent), stores[0].put('other', 'lost'))
    expect(stores[0].stats().writes).toBe(1)
  })
})
