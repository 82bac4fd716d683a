import { expect, test } from 'vitest'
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
