import { openNativeStore } from '@hearsay/kv'
import { describe, expect, onTestFinished, test } from 'vitest'
import { CommandedStorage } from '../../../kv/test/storage/commanded-storage.ts'
import { apiOf } from '../fakes/api.ts'

async function realApi(storage?: CommandedStorage) {
  const store = await openNativeStore({ maxBytes: 65_536, storage })
  onTestFinished(() => store[Symbol.asyncDispose]())
  return { ...apiOf({ store: store as never }), store }
}

describe.for([
  ['DELETE', '/v1/kv/a', 404],
  ['GET', '/del?key=a', 200],
] as const)('Deleting a missing key with %s %s', ([method, path, status]) => {
  test('leaves a tombstone, and sends no event to watchers', async () => {
    const { call, store } = await realApi()
    const changes = store.watch()
    expect((await call(method, path)).status).toBe(status)
    expect(store.stats().tombstones).toBe(1)
    await store.put('next', Buffer.from('v'))
    expect((await changes.next()).value).toMatchObject({ type: 'put', key: 'next' })
  })

  test('returns its usual HTTP status when the disk is full, and logs a warning that the delete was ignored', async () => {
    const storage = new CommandedStorage()
    const { call, stderr } = await realApi(storage)
    storage.isFull = true
    expect((await call(method, path)).status).toBe(status)
    expect(stderr.text).toContain('was ignored')
    storage.isFull = false
  })

  test('returns its usual HTTP status when the store has no room for a tombstone, and logs a warning that the delete was ignored', async () => {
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
  'The request %s %s with the headers %j writes nothing to an empty store',
  async ([method, path, headers, status]) => {
    const { call, store } = await realApi()
    expect((await call(method, path, { headers })).status).toBe(status)
    expect(store.stats().writes).toBe(0)
  },
)

test('Deleting a missing key waits for acknowledgements, and the 404 response mentions when too few members confirmed the delete', async () => {
  const { call } = await realApi()
  const response = await call('DELETE', '/v1/kv/a?acks=1&timeout=1ms')
  expect(response.status).toBe(404)
  expect(await response.text()).toContain('too few members confirmed')
})
