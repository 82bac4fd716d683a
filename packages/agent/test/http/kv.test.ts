import { KvError, kvLimits } from '@hearsay/kv'
import { describe, expect, test } from 'vitest'
import { kvListSchema, kvWrittenSchema } from '../../src/contract/kv-schemas.ts'
import { problemSchema } from '../../src/contract/schemas.ts'
import { apiOf } from '../fakes/api.ts'

type Api = ReturnType<typeof apiOf>

async function put(api: Api, path: string, body: string | Uint8Array<ArrayBuffer>, headers = {}) {
  return api.call('PUT', `/v1/kv/${path}`, { body, headers })
}

async function problemOf(response: Response) {
  expect(response.headers.get('content-type')).toBe('application/problem+json')
  return problemSchema.parse(await response.json())
}

describe('A key', () => {
  test('is written and read as bytes, with its version as ETag', { tags: 'slow' }, async () => {
    const api = apiOf()
    const bytes = new Uint8Array([0, 255, 10, 13])
    const written = await put(api, 'a', bytes)
    expect(written.status).toBe(200)
    expect(written.headers.get('etag')).toBe('"v1"')
    expect(kvWrittenSchema.parse(await written.json())).toEqual({
      key: 'a',
      version: 'v1',
      existed: false,
      holders: [],
    })
    const read = await api.call('GET', '/v1/kv/a')
    expect(read.status).toBe(200)
    expect(new Uint8Array(await read.arrayBuffer())).toEqual(bytes)
    expect(Object.fromEntries(read.headers)).toMatchObject({
      etag: '"v1"',
      'content-type': 'application/octet-stream',
      'x-content-type-options': 'nosniff',
      'keep-alive': 'timeout=10',
      'hearsay-origin': 'self',
      'hearsay-modified-at': '2026-01-02T03:04:05.000Z',
    })
  })

  test.each([
    ['plain', 'plain'],
    ['a/b/c', 'a/b/c'],
    ['a%2Fb', 'a/b'],
    ['a//b/', 'a//b/'],
    ['%2F', '/'],
    ['a%2F..%2Fb', 'a/../b'],
    ['%E9%92%A5%20%26%3F%23%25', '钥 &?#%'],
    ['钥', '钥'],
    ['%00', '\0'],
    ['a%0Ab%0D%E2%80%A8c', 'a\nb\r\u2028c'],
    ['.', '.'],
    ['..', '..'],
    ['%2E%2e', '..'],
    ['a/../b/./', 'a/../b/./'],
    ['?key=..', '..'],
    ['?key=a%2F%0A', 'a/\n'],
    ['a%5Cb%252F%23', 'a\\b%2F#'],
    ['+', '+'],
    ['k'.repeat(512), 'k'.repeat(512)],
  ])('that appears as %s in the URL path is decoded as %j', { tags: 'slow' }, async (path, key) => {
    const api = apiOf()
    expect((await put(api, path, 'x')).status).toBe(200)
    expect([...api.store.entries.keys()]).toEqual([key])
    expect(await (await api.call('GET', `/v1/kv/${path}`)).text()).toBe('x')
    expect((await api.call('DELETE', `/v1/kv/${path}`)).status).toBe(200)
    expect(api.store.entries.size).toBe(0)
  })

  test.each(['', '%FF', 'a%C3', '%ED%B3%BF', 'k'.repeat(513), '%E9%92%A5'.repeat(171)])(
    'that appears as %s in the URL path is rejected as invalid',
    { tags: 'slow' },
    async (path) => {
      const api = apiOf()
      for (const method of ['GET', 'PUT', 'DELETE']) {
        const response = await api.call(method, `/v1/kv/${path}`)
        expect(response.status).toBe(400)
        expect(await problemOf(response)).toMatchObject({ code: 'ERR_KV_KEY' })
      }
      expect(api.store.asked).toEqual([])
    },
  )

  test('that does not exist gets 404 for both GET and DELETE, although the DELETE is still passed on to the store', async () => {
    const api = apiOf()
    for (const method of ['GET', 'DELETE']) {
      const response = await api.call(method, '/v1/kv/none')
      expect(response.status).toBe(404)
      expect(await problemOf(response)).toMatchObject({
        code: 'ERR_KV_UNKNOWN_KEY',
        detail: 'There is no key "none" on this member.',
      })
    }
    expect(api.store.asked).toEqual([{ key: 'none', value: undefined }])
  })

  test('can have an empty value', async () => {
    const api = apiOf()
    await put(api, 'a', '')
    const read = await api.call('GET', '/v1/kv/a')
    expect(read.status).toBe(200)
    expect(await read.text()).toBe('')
  })

  test('can be queried with HEAD, which returns no value', async () => {
    const api = apiOf()
    await put(api, 'a', 'value')
    const head = await api.call('HEAD', '/v1/kv/a')
    expect(head.headers.get('etag')).toBe('"v1"')
    expect(await head.text()).toBe('')
  })

  test('expires if it is written with a time to live', async () => {
    const api = apiOf()
    await put(api, 'a?ttl=1.5s', 'x')
    expect(api.store.asked).toEqual([{ key: 'a', value: 'x', ttlMs: 1_500 }])
    const read = await api.call('GET', '/v1/kv/a')
    expect(read.headers.get('hearsay-expires-at')).toBe('2026-01-02T03:04:06.500Z')
  })

  test.each([
    '2031-06-01T12:00:00Z',
    '2031-06-01T12:00:00%2B00:00',
    '2031-06-01T20:00:00+08:00',
    '2031-06-01T07:00:00.000000-0500',
  ])('written with ?expires=%s expires at noon UTC', async (time) => {
    const api = apiOf()
    await put(api, `a?expires=${time}`, 'x')
    expect(api.store.asked).toMatchObject([{ expiresAt: Date.UTC(2031, 5, 1, 12) }])
  })

  test('is written with the acks, timeout and trace options that the query string specifies', async () => {
    const api = apiOf()
    api.store.holders = ['b', 'c']
    const written = await put(api, 'a?acks=2&timeout=500ms&trace', 'x')
    expect(await written.json()).toMatchObject({ holders: ['b', 'c'] })
    await api.call('DELETE', '/v1/kv/a?acks=1')
    expect(api.store.asked).toEqual([
      { key: 'a', value: 'x', acks: 2, timeoutMs: 500, trace: true },
      { key: 'a', value: undefined, acks: 1 },
    ])
  })

  test.each([
    'ttl=0s',
    'ttl=60',
    'timeout=500',
    'ttl=soon',
    'ttl=',
    'acks=-1',
    'acks=1.5',
    'acks=many',
    'timeout=0s',
    'timeout=31s',
    'tll=30s',
    'expires=2031-06-01T12:00:00',
    'expires=2031-06-01',
  ])('is not written if the query is invalid: %s', async (query) => {
    const api = apiOf()
    const response = await put(api, `a?${query}`, 'x')
    expect(response.status).toBe(400)
    expect(await problemOf(response)).toMatchObject({ code: 'ERR_QUERY' })
    expect(api.store.asked).toEqual([])
  })
})

describe('A conditional request', () => {
  const write = (api: Api, method: string, headers: Record<string, string>) =>
    api.call(method, '/v1/kv/a', { headers, ...(method === 'PUT' && { body: 'new' }) })

  test.each([
    { 'if-match': '"v1"' },
    { 'if-match': 'v1' },
    // nginx 1.22 and HAProxy 2.6 give a compressed response the first tag, and Apache 2.4 the others.
    { 'if-match': 'W/"v1"' },
    { 'if-match': '"v1-gzip"' },
    { 'if-match': '"v1-br"' },
    { 'if-match': 'W/"v0", W/"v1-gzip"' },
    { 'if-match': '"v0", "v1"' },
    { 'if-match': '*' },
  ])(
    'writes the value if its condition %j holds, and passes the expected version on to the store',
    async (headers) => {
      const api = apiOf()
      await put(api, 'a', 'old')
      expect((await write(api, 'PUT', headers)).status).toBe(200)
      expect(api.store.asked.at(-1)).toEqual({ key: 'a', value: 'new', ifVersion: 'v1' })
    },
  )

  test.each([
    { 'if-match': '"v0"' },
    { 'if-match': 'W/"v0"' },
    { 'if-match': '"v0-gzip"' },
    { 'if-match': '"v1-other"' },
    { 'if-match': 'v' },
    { 'if-none-match': '*' },
  ])('gets 412 and changes nothing if its condition %j fails', async (headers) => {
    const api = apiOf()
    await put(api, 'a', 'old')
    const response = await write(api, 'PUT', headers)
    expect(response.status).toBe(412)
    expect(response.headers.get('etag')).toBe('"v1"')
    expect(await problemOf(response)).toMatchObject({ code: 'ERR_KV_CONDITION', version: 'v1' })
    expect(await (await api.call('GET', '/v1/kv/a')).text()).toBe('old')
  })

  test('for a missing key fails with If-Match, and succeeds with If-None-Match: *', async () => {
    const api = apiOf()
    expect((await write(api, 'PUT', { 'if-match': '*' })).status).toBe(412)
    expect((await write(api, 'DELETE', { 'if-match': '"v1"' })).status).toBe(412)
    expect(api.store.asked).toEqual([])
    expect((await write(api, 'PUT', { 'if-none-match': '*' })).status).toBe(200)
    expect(api.store.asked).toEqual([{ key: 'a', value: 'new', ifAbsent: true }])
  })

  test('applies the same condition checks to DELETE as to PUT', async () => {
    const api = apiOf()
    await put(api, 'a', 'old')
    expect((await write(api, 'DELETE', { 'if-match': '"v7"' })).status).toBe(412)
    expect((await write(api, 'DELETE', { 'if-match': '"v1"' })).status).toBe(200)
  })

  test.each([{ 'if-none-match': '"v1"' }, { 'if-none-match': '*', 'if-match': '*' }])(
    'is refused if its headers are invalid for a write (%j)',
    async (headers: Record<string, string>) => {
      const response = await write(apiOf(), 'PUT', headers)
      expect(response.status).toBe(400)
      expect(await problemOf(response)).toMatchObject({ code: 'ERR_HEADER' })
    },
  )

  test.each<[Record<string, string>, number]>([
    [{ 'if-none-match': '"v1"' }, 304],
    [{ 'if-none-match': 'W/"v1"' }, 304],
    [{ 'if-none-match': '"v1-gzip"' }, 304],
    [{ 'if-none-match': '"x", "v1"' }, 304],
    [{ 'if-none-match': '*' }, 304],
    [{ 'if-none-match': '"v0"' }, 200],
    [{ 'if-match': '"v1"' }, 200],
    [{ 'if-match': '"v0"' }, 412],
  ])('that is a GET with the headers %j gets status %d', async (headers, status) => {
    const api = apiOf()
    await put(api, 'a', 'old')
    const response = await api.call('GET', '/v1/kv/a', { headers })
    expect(response.status).toBe(status)
    if (status === 304) {
      expect(response.headers.get('etag')).toBe('"v1"')
      expect(await response.text()).toBe('')
    }
  })

  test('gets 503 only if its key has not been copied yet, in a store that filled up during its initial copy', async () => {
    const api = apiOf()
    await put(api, 'held', 'value')
    api.store.counters = { peers: 1, peersAhead: 1, full: true }
    api.agent.readiness.firstCopy.begin(0)
    const absent = { 'if-none-match': '*' }
    const answers = [
      await put(api, 'held', 'default', absent),
      await put(api, 'not-copied', 'default', absent),
      await api.call('DELETE', '/v1/kv/held', { headers: { 'if-match': '*' } }),
    ]
    expect(answers.map(({ status }) => status)).toEqual([412, 503, 200])
  })
})

describe('GET /v1/kv', () => {
  test('lists keys in byte order, a page at a time', async () => {
    const api = apiOf()
    for (const key of ['b', 'a/2', 'a/1', 'a/10', '%F0%9F%98%80', '%EF%BF%BD']) {
      await put(api, key, 'xyz')
    }
    const list = async (query: string) =>
      kvListSchema.parse(await (await api.call('GET', `/v1/kv${query}`)).json())
    const all = await list('')
    expect(all.entries.map(({ key }) => key)).toEqual(['a/1', 'a/10', 'a/2', 'b', '\ufffd', '😀'])
    expect(all.entries[0]).toEqual({
      key: 'a/1',
      version: 'v3',
      origin: 'self',
      bytes: 3,
      modifiedAt: '2026-01-02T03:04:05.000Z',
    })
    expect(all.next).toBeUndefined()
    const first = await list('?prefix=a/&limit=2')
    expect(first.entries.map(({ key }) => key)).toEqual(['a/1', 'a/10'])
    const second = await list(`?prefix=a/&limit=2&after=${encodeURIComponent(first.next ?? '')}`)
    expect(second.entries.map(({ key }) => key)).toEqual(['a/2'])
    expect(second.next).toBeUndefined()
  })

  test.each(['limit=0', 'limit=1001', 'limit=x', 'prefx=a'])(
    'refuses the invalid query %s',
    async (query) => {
      const response = await apiOf().call('GET', `/v1/kv?${query}`)
      expect(response.status).toBe(400)
      expect(await problemOf(response)).toMatchObject({ code: 'ERR_QUERY' })
    },
  )

  test('is the only method at that path, so PUT and DELETE get 405', async () => {
    const api = apiOf()
    for (const method of ['PUT', 'DELETE']) {
      const response = await api.call(method, '/v1/kv')
      expect(response.status).toBe(405)
      expect(response.headers.get('allow')).toBe('GET')
    }
  })
})

describe('The response to a failed write', () => {
  test.each([
    ['ERR_KV_TOO_LARGE', 413],
    ['ERR_KV_FULL', 507],
    ['ERR_KV_OVERLOAD', 503],
    ['ERR_KV_STORAGE', 507],
    ['ERR_KV_CLOSED', 503],
    ['ERR_KV_UNSUPPORTED', 501],
  ] as const)('maps the store error %s to status %d, and includes a hint', async (code, status) => {
    const api = apiOf()
    api.store.failure = new KvError(code, 'One clear sentence.')
    const response = await put(api, 'a', 'x')
    expect(response.status).toBe(status)
    expect(response.headers.get('retry-after')).toEqual(
      status === 503 ? (expect.stringMatching(/^\d+$/) as string) : null,
    )
    expect(await problemOf(response)).toMatchObject({
      code,
      detail: 'One clear sentence.',
      hint: expect.any(String) as string,
    })
  })

  test('says that the key was written and which members have it, if too few members acknowledged the write', async () => {
    const api = apiOf()
    const data = { version: 'v7', holders: ['b'] }
    api.store.failure = new KvError('ERR_KV_ACKS', '1 of 2 members answered in time.', data)
    const response = await put(api, 'a?acks=2', 'x')
    expect(response.status).toBe(504)
    expect(await problemOf(response)).toMatchObject({
      code: 'ERR_KV_ACKS',
      holders: ['b'],
      version: 'v7',
      hint: expect.stringContaining('The key is written') as string,
    })
  })

  test('is 503 with Retry-After on every route that writes, if the member is leaving', async () => {
    const api = apiOf()
    await put(api, 'a', 'x')
    await api.agent.leave(1, false)
    const refused = [
      await put(api, 'a', 'y'),
      await api.call('DELETE', '/v1/kv/a'),
      await api.call('GET', '/add?key=a&val=y'),
      await api.call('GET', '/del?key=a'),
    ]
    for (const response of refused) {
      expect(response.status).toBe(503)
      expect(response.headers.get('retry-after')).toBe('5')
    }
    expect(await (await api.call('GET', '/v1/kv/a')).text()).toBe('x')
  })

  test('arrives before the client has sent the whole body, if the body is over 16 MiB', async () => {
    const api = apiOf()
    let sent = 0
    const endless = new ReadableStream({
      pull: (controller) => {
        sent += 1_048_576
        controller.enqueue(new Uint8Array(1_048_576))
      },
    })
    const init = { body: endless, duplex: 'half' } as RequestInit
    const response = await api.call('PUT', '/v1/kv/a', init)
    expect(response.status).toBe(413)
    // The kernel and the client have buffered some more bytes by then.
    expect(sent).toBeLessThan(40 * 1_048_576)
    const announced = { headers: { 'content-length': '16777217' }, body: 'x' }
    expect((await api.call('PUT', '/v1/kv/a', announced)).status).toBe(413)
    expect(api.store.asked).toEqual([])
  })
})

describe('Large writes', () => {
  test('free their memory at once, without waiting for the garbage collector', async () => {
    const api = apiOf()
    const large = new Uint8Array(100_000).fill(7)
    expect((await put(api, 'a', large)).status).toBe(200)
    expect(api.store.given?.buffer.byteLength).toBe(0)
    expect(Buffer.from(api.store.entries.get('a')?.value ?? []).equals(large)).toBe(true)
  })

  test('are queued when there is not enough memory for request bodies, without delaying small requests', {
    tags: 'slow',
  }, async () => {
    const api = apiOf()
    const { promise: gate, resolve: open } = Promise.withResolvers<void>()
    const write = api.store.put.bind(api.store)
    let held = 0
    api.store.put = async (key, value, options) => {
      const { length } = value
      const written = write(key, value, options)
      held += length
      if (length > 1) await gate
      held -= length
      return written
    }
    const writes = Array.from({ length: 9 }, () =>
      put(api, 'a', new Uint8Array(kvLimits.valueBytes)),
    )
    await expect.poll(() => held, { timeout: 15_000 }).toBe(2 * kvLimits.valueBytes)
    expect((await put(api, 'b', 'x')).status).toBe(200)
    expect((await api.call('GET', '/healthz')).status).toBe(200)
    expect(held).toBe(2 * kvLimits.valueBytes)
    open()
    const statuses = (await Promise.all(writes)).map(({ status }) => status)
    expect(statuses).toEqual(Array.from({ length: 9 }, () => 200))
  })
})
