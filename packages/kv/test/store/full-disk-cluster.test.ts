import { expect, test } from 'vitest'
import { openNativeStore } from '../../src/stores/native-store.ts'
import { CommandedStorage } from '../storage/commanded-storage.ts'
import { StoreCluster } from './cluster.ts'

const bytes = (value: string): Uint8Array => new TextEncoder().encode(value)

test('A member whose disk is full accepts the writes of other members, and passes them to a newcomer', async () => {
  await using cluster = await StoreCluster.of(1)
  const [first] = cluster.members
  const storage = new CommandedStorage()
  const full = await cluster.start('full', { storage })
  await cluster.virtual.until(() => full.store.stats().peers === 1)
  await cluster.virtual.finish(full.store.put('before', bytes('v')))
  storage.isFull = true
  await cluster.virtual.finish(first.store.put('meanwhile', bytes('v')))
  await cluster.virtual.until(() => full.store.get('meanwhile') !== undefined)
  await cluster.virtual.until(() => full.store.refusal !== undefined)

  await first.store[Symbol.asyncDispose]()
  const late = await cluster.start('late')
  await cluster.virtual.until(() => late.store.stats().keys === 2, 5_000)

  storage.isFull = false
  await cluster.virtual.until(() => full.store.refusal === undefined, 5_000)
  const { holders } = await cluster.virtual.finish(late.store.put('k', bytes('v'), { acks: 1 }))
  expect(holders).toEqual(['full'])
})

test('A member whose disk is full stores deletes, spreads its own, and confirms no write that it has not stored', async () => {
  await using cluster = await StoreCluster.of(1)
  const [first] = cluster.members
  const { virtual } = cluster
  const storage = new CommandedStorage()
  const full = await cluster.start('full', { storage })
  await virtual.until(() => full.store.stats().peers === 1)
  const large = 'v'.repeat(500)
  for (const key of 'ab') await virtual.finish(first.store.put(key, large, { acks: 1 }))
  Object.assign(storage, { isFull: true, fittingBytes: 100 })
  await virtual.finish(first.store.put('c', large))
  await virtual.until(() => full.store.refusal !== undefined)

  const unstored = first.store.put('d', large, { acks: 1 }).catch(({ code }) => code)
  await virtual.until(() => full.store.get('d') !== undefined)
  await virtual.finish(full.store.delete('a', { acks: 1 }))
  expect(first.store.get('a')).toBeUndefined()
  await virtual.finish(first.store.delete('b'))
  expect(await virtual.finish(unstored)).toBe('ERR_KV_ACKS')

  await using again = await openNativeStore({ storage: storage.reopen() })
  expect(again.list().entries).toEqual([])
})

test('A member whose disk is full shows no peer a delete that may still be undone', async () => {
  await using cluster = await StoreCluster.of(1)
  const [first] = cluster.members
  const { virtual } = cluster
  const storage = new CommandedStorage()
  const full = await cluster.start('full', { storage })
  await virtual.until(() => full.store.stats().peers === 1)
  await virtual.finish(first.store.put('a', 'v', { acks: 1 }))
  Object.assign(storage, { isFull: true, fittingBytes: 0 })
  await virtual.finish(first.store.put('b', 'v'))
  await virtual.until(() => full.store.refusal !== undefined)

  storage.pause()
  const deleted = full.store.delete('a').catch(({ code }) => code)
  await virtual.elapse(60_000)
  storage.goOn()
  expect(await virtual.finish(deleted)).toBe('ERR_KV_STORAGE')
  expect([first, full].map(({ store }) => store.get('a')?.key)).toEqual(['a', 'a'])
})
