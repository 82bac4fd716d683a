import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import { StoreCluster } from './cluster.ts'

it('watches and writes that share a signal add one listener to it, and all end when it fires', async () => {
  await using cluster = await StoreCluster.of(2)
  const [{ store }] = cluster.members
  const stop = new AbortController()
  const { signal } = stop
  const writes = ['a', 'b', 'c'].map((key) => {
    store.watch({ key, signal })
    return store.put(key, Uint8Array.of(1), { acks: 9, signal }).catch(({ code }) => code)
  })
  await cluster.virtual.elapse(100)
  expect(getEventListeners(signal, 'abort')).toHaveLength(1)
  stop.abort()
  expect(store.stats().watchers).toBe(0)
  expect(await Promise.all(writes)).toEqual(writes.map(() => 'ERR_KV_ABORTED'))
  expect(getEventListeners(signal, 'abort')).toEqual([])
})
