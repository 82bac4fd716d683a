// @module-tag slow
import { type Change, KvError } from '@hearsay/kv'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { kvChangeSchema } from '../../src/contract/kv-schemas.ts'
import { httpLimits } from '../../src/contract/limits.ts'
import { apiOf } from '../fakes/api.ts'
import { dataOf, idOf, open } from './frames.ts'

ignoreStalls()

type Api = ReturnType<typeof apiOf>

async function watching(api: Api, path: string, headers: Record<string, string> = {}) {
  const stream = await open(api, headers, path)
  expect(await stream.frame()).toBe('retry: 1000\nid: 0')
  return stream
}

const change = (more: Partial<Extract<Change, { type: 'put' }>> = {}): Change => ({
  type: 'put',
  key: 'a',
  version: 'v1',
  origin: 'self',
  value: new Uint8Array(0),
  cursor: 'c1',
  ...more,
})

describe('A watch over HTTP', () => {
  test('sends each change of its key, with an id to resume from', async () => {
    const api = apiOf()
    const { frame, response } = await watching(api, '/v1/kv/a%2Fb?watch')
    expect(response.headers.get('content-type')).toBe('text/event-stream')
    expect(api.store.watched).toEqual([{ key: 'a/b' }])
    await api.call('PUT', '/v1/kv/a%2Fb?ttl=1s', { body: 'x' })
    await api.call('DELETE', '/v1/kv/a%2Fb')
    api.store.tell({ type: 'reset', cursor: 'c9' })
    const frames = [await frame(), await frame(), await frame()]
    expect(frames.map(idOf)).toEqual(['c1', 'c2', 'c9'])
    expect(frames.map((each) => kvChangeSchema.parse(dataOf(each)))).toEqual([
      {
        type: 'put',
        key: 'a/b',
        version: 'v1',
        origin: 'self',
        bytes: 1,
        value: { text: 'x' },
        expiresAt: '2026-01-02T03:04:06.000Z',
      },
      { type: 'delete', key: 'a/b', version: 'v2', origin: 'self' },
      { type: 'reset' },
    ])
  })

  test('sends a comment as a heartbeat every 5 s', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    onTestFinished(() => void vi.useRealTimers())
    const api = apiOf()
    const { frame } = await watching(api, '/v1/kv/a?watch')
    vi.advanceTimersByTime(14_999)
    api.store.tell(change())
    expect([await frame(), await frame()]).toEqual([': still here', ': still here'])
    expect(idOf(await frame())).toBe('c1')
  })

  test('covers all keys when it is opened on /v1/kv, or only those that match ?prefix', async () => {
    const api = apiOf()
    await watching(api, '/v1/kv?prefix=a/&watch')
    await watching(api, '/v1/kv?watch')
    expect(api.store.watched).toEqual([{ prefix: 'a/' }, { prefix: '' }])
  })

  test('resumes from the Last-Event-ID header, or from ?since if that header is missing', async () => {
    const api = apiOf()
    await watching(api, '/v1/kv/a?watch', { 'last-event-id': 'c7' })
    await watching(api, '/v1/kv/a?watch&since=c8')
    await watching(api, '/v1/kv/a?watch&since=c8', { 'last-event-id': 'c9' })
    expect(api.store.watched.map(({ since }) => since)).toEqual(['c7', 'c8', 'c9'])
  })

  test('omits values over 64 KiB from its events', async () => {
    const api = apiOf()
    const { frame } = await watching(api, '/v1/kv/a?watch')
    api.store.tell(change({ value: new Uint8Array(65_536) }))
    api.store.tell(change({ value: new Uint8Array(65_537) }))
    const first = dataOf(await frame())
    expect(first['value']).toEqual({ base64: expect.any(String) as string })
    const second = dataOf(await frame())
    expect(second['bytes']).toBe(65_537)
    expect(second['value']).toBeUndefined()
  })

  test('waits for a slow client, and ends when the client disconnects', async () => {
    const api = apiOf()
    const { cancel, frame, response } = await watching(api, '/v1/kv?watch')
    const value = new Uint8Array(65_536)
    for (let count = 0; count < 100; count++) api.store.tell(change({ value, cursor: `${count}` }))
    let last = ''
    for (let count = 0; count < 100; count++) last = idOf(await frame())
    expect(last).toBe('99')
    expect(response.status).toBe(200)
    expect(api.store.watchers).toBe(1)
    await cancel()
    await expect.poll(() => api.store.watchers).toBe(0)
  })

  test('ends when the store closes its iterator', async () => {
    const api = apiOf()
    api.store.watch = async function* () {
      yield change()
      return undefined
    }
    const { frame } = await watching(api, '/v1/kv/a?watch')
    expect(idOf(await frame())).toBe('c1')
    expect(await frame()).toBeUndefined()
  })

  test('that fails to open does not count towards the limit of watchers', async () => {
    const api = apiOf()
    const watch = api.store.watch.bind(api.store)
    api.store.watch = () => {
      throw new KvError('ERR_KV_KEY', 'No such prefix is possible.')
    }
    for (let count = 0; count < 65; count++) {
      expect((await api.call('GET', '/v1/kv?watch')).status).toBe(400)
    }
    api.store.watch = watch
    await watching(api, '/v1/kv?watch')
  })

  test('is not opened for a HEAD request', async () => {
    const api = apiOf()
    const response = await api.call('HEAD', '/v1/kv/a?watch')
    expect(response.headers.get('content-type')).toBe('text/event-stream')
    expect(api.store.watched).toEqual([])
  })

  test('is refused with Retry-After if the maximum number of watchers has been reached', async () => {
    const { watchers } = httpLimits
    httpLimits.watchers = 70
    const api = apiOf()
    httpLimits.watchers = watchers
    for (let count = 0; count < 70; count++) await watching(api, '/v1/kv?watch')
    await api.call('GET', '/v1/kv/a?watch')
    const refused = await api.call('GET', '/v1/kv/a?watch')
    expect(refused.status).toBe(503)
    expect(refused.headers.get('retry-after')).toBe('5')
    expect(api.stderr.text.match(/70 readers of changes of keys/g)).toHaveLength(1)
  })

  test('sets `last: true` on the final event when it resends the current state after a reset', async () => {
    const api = apiOf()
    const { frame } = await watching(api, '/v1/kv?watch')
    api.store.tell({ type: 'reset', cursor: 'c1', last: true })
    api.store.tell(change({ last: true }))
    expect(kvChangeSchema.parse(dataOf(await frame()))).toEqual({ type: 'reset', last: true })
    expect(kvChangeSchema.parse(dataOf(await frame()))).toMatchObject({ type: 'put', last: true })
  })
})
