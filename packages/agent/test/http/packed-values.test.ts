import { openNativeStore } from '@hearsay/kv'
import { expect, onTestFinished, test, vi } from 'vitest'
import { apiOf } from '../fakes/api.ts'

test.each([0, 256, 512, 513, 20_000])(
  'The native store returns a binary value of %i bytes unchanged through both /v1/kv and /get',
  async (length) => {
    await using store = await openNativeStore()
    const { call } = apiOf({ store: store as never })
    const body = Uint8Array.from({ length }, (_, place) => 255 - place)
    expect((await call('PUT', '/v1/kv/a', { body })).status).toBe(200)
    for (const path of ['/v1/kv/a', '/get?key=a']) {
      const answer = await call('GET', path)
      expect(answer.headers.get('content-length')).toBe(String(length))
      expect(Buffer.from(await answer.arrayBuffer()).equals(body)).toBe(true)
    }
  },
)

test('The API answers 404 for a deleted key, and for an expired key that the native store has not removed yet', async () => {
  vi.useFakeTimers({ toFake: ['Date'] })
  onTestFinished(() => void vi.useRealTimers())
  await using store = await openNativeStore()
  const { call } = apiOf({ store: store as never })
  const statuses = () =>
    Promise.all(['a', 'b', 'c'].map(async (key) => (await call('GET', `/v1/kv/${key}`)).status))
  for (const path of ['a', 'b?ttl=1h', 'c']) await call('PUT', `/v1/kv/${path}`, { body: 'x' })
  await store.delete('c')
  expect(await statuses()).toEqual([200, 200, 404])
  vi.setSystemTime(Date.now() + 3_600_000)
  expect(await statuses()).toEqual([200, 404, 404])
})
