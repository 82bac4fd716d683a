import { expect, test } from 'vitest'
import { apiOf } from '../fakes/api.ts'

test.each([
  [{ 'content-range': 'bytes 4-7/8' }, 400],
  [{ 'content-encoding': 'gzip' }, 415],
  [{ 'content-encoding': 'identity, br' }, 415],
])('A PUT with %j is refused, and leaves the value', async (headers, status) => {
  const { call } = apiOf()
  await call('PUT', '/v1/kv/a', { body: 'whole' })
  expect((await call('PUT', '/v1/kv/a', { body: 'part', headers })).status).toBe(status)
  expect(await (await call('GET', '/v1/kv/a')).text()).toBe('whole')
})

test('A PUT with the encoding "identity" is stored', async () => {
  const init = { body: 'whole', headers: { 'content-encoding': 'Identity' } }
  expect((await apiOf().call('PUT', '/v1/kv/a', init)).status).toBe(200)
})

test.each([
  ['PUT', '/v1/kv/?key=caf%E9'],
  ['GET', '/add?key=caf%E9&val=x'],
  ['GET', '/add?key=a&val=%FF%00'],
])('%s %s is refused, because it is not UTF-8', async (method, path) => {
  const { call, store } = apiOf()
  expect((await call(method, path)).status).toBe(400)
  expect(store.list().entries).toEqual([])
})

test('A query may contain U+FFFD itself, and a stray percent sign', async () => {
  const { call } = apiOf()
  await call('GET', '/add?key=a&val=%EF%BF%BD100%')
  expect(await (await call('GET', '/v1/kv/a')).text()).toBe('\ufffd100%')
})
