import { openNativeStore } from '@hearsay/kv'
import { describe, expect, onTestFinished, test } from 'vitest'
import { apiOf } from '../fakes/api.ts'

async function realApi() {
  const store = await openNativeStore({ maxBytes: 65_536 })
  onTestFinished(() => store[Symbol.asyncDispose]())
  return { ...apiOf({ store: store as never }), store }
}

describe.for([
  ['DELETE', '/v1/kv/a', 404],
  ['GET', '/del?key=a', 200],
] as const)('%s %s for a key that the agent does not have', ([method, path, status]) => {
  test('leaves a tombstone, and tells watchers nothing', async () => {
    const { call, store } = await realApi()
    const changes = store.watch()
    expect((await call(method, path)).status).toBe(status)
    expect(store.stats().tombstones).toBe(1)
    await store.put('next', Buffer.from('v'))
    expect((await changes.next()).value).toMatchObject({ type: 'put', key: 'next' })
  })

  test('has the same status in a full store, which warns that it was ignored', async () => {
    const { call, stderr, store } = await realApi()
    await store.put('large', Buffer.alloc(65_400))
    expect((await call(method, path)).status).toBe(status)
    expect(store.stats()).toMatchObject({ tombstones: 0, full: false })
    expect(stderr.text).toContain('was ignored')
  })
})

test.for([
  ['DELETE', '/v1/kv/a', { 'if-match': '*' }, 412],
  ['DELETE', '/v1/kv/a', { 'if-none-match': '*' }, 404],
  ['GET', '/del', {}, 200],
] as const)(
  '%s %s with %j deletes nothing in an empty store',
  async ([method, path, headers, status]) => {
    const { call, store } = await realApi()
    expect((await call(method, path, { headers })).status).toBe(status)
    expect(store.stats().writes).toBe(0)
  },
)

test('The delete of an absent key waits for its acks like any other write', async () => {
  const { call } = await realApi()
  expect((await call('DELETE', '/v1/kv/a?acks=1&timeout=1ms')).status).toBe(504)
})
