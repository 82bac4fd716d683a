import { describe, expect, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { apiOf } from '../fakes/api.ts'
import { dataOf, open } from './frames.ts'

ignoreStalls()

const ndjson = { 'content-type': 'application/x-ndjson' }
const bytes = { 'content-type': 'application/octet-stream' }

async function readerOf(api: ReturnType<typeof apiOf>, headers: Record<string, string> = {}) {
  const reader = await open(api, headers, '/v1/topics/room/1')
  expect(await reader.frame()).toBe('retry: 1000\nid: 0')
  return reader
}

describe('The HTTP endpoint of a pub/sub topic', () => {
  test('publishes the request body as raw bytes, as one message per line or as JSON, depending on its content type', async () => {
    const api = apiOf()
    const publish = async (body: string, headers: Record<string, string> = {}): Promise<unknown> =>
      (await api.call('POST', '/v1/topics/room%2F1', { body, headers })).json()
    expect(await publish('{"id":7}')).toEqual({ messages: 1, receivers: 2 })
    expect(await publish('1\n\n"two"\n', ndjson)).toEqual({ messages: 2, receivers: 2 })
    await publish('raw', bytes)
    const raw = Uint8Array.from(Buffer.from('raw'))
    const all = [{ id: 7 }, 1, 'two', raw]
    expect(api.cluster.published).toEqual(all.map((data) => ['room/1', data]))
  })

  test.each([
    ['', {}, 400, 'ERR_BODY'],
    ['seven', {}, 400, 'ERR_BODY'],
    ['1\nseven', ndjson, 400, 'ERR_BODY'],
    [`1\n"${'x'.repeat(1_048_576)}"`, ndjson, 413, 'ERR_TOO_LARGE'],
  ])(
    'publishes nothing if any part of the body is invalid',
    async (body, headers, status, code) => {
      const api = apiOf()
      const response = await api.call('POST', '/v1/topics/a', { body, headers })
      expect(response.status).toBe(status)
      expect(await response.json()).toMatchObject({ code })
      expect(api.cluster.published).toEqual([])
    },
  )

  test('refuses a reserved name', async () => {
    for (const method of ['GET', 'POST']) {
      const body = method === 'POST' ? { body: '1' } : {}
      const response = await apiOf().call(method, '/v1/topics/hearsay:directory', body)
      expect(response.status).toBe(400)
    }
  })

  test('streams messages, including values that JSON cannot represent, and sends a gap event when messages were missed', async () => {
    const api = apiOf()
    const { cancel, frame } = await readerOf(api)
    const data = { at: new Date(0), big: 2n, bytes: new Uint8Array([1]) }
    api.cluster.deliver('room/1', data)
    const json = { at: '1970-01-01T00:00:00.000Z', big: '2', bytes: { base64: 'AQ==' } }
    expect(dataOf(await frame())).toEqual({ event: 'message', from: 'api-1', data: json })
    api.cluster.miss('room/1')
    const gap = await frame()
    expect(gap).toMatch(/^event: gap\n/)
    expect(dataOf(gap)).toEqual({ event: 'gap', from: 'api-1', reason: 'failed' })
    await cancel()
    await api.cluster.listeners('room/1', 0)
  })

  test('sends a gap event to a client that reconnects', async () => {
    const { frame } = await readerOf(apiOf(), { 'last-event-id': '0' })
    expect(dataOf(await frame())).toEqual({ event: 'gap', reason: 'reconnected' })
  })

  test('skips messages when a client reads too slowly, tells the client with a gap event, and then continues streaming', async () => {
    const api = apiOf()
    const { frame } = await readerOf(api)
    const large = 'x'.repeat(500_000)
    // This is more than the network can buffer while the client does not read.
    for (let count = 0; count < 100; count++) api.cluster.deliver('room/1', large)
    let got = 0
    for (;;) {
      const event = dataOf(await frame())
      if (event['event'] === 'gap') {
        expect(event).toEqual({ event: 'gap', reason: 'behind' })
        break
      }
      got++
    }
    expect(got).toBeLessThan(100)
    api.cluster.deliver('room/1', 'next')
    expect(dataOf(await frame())).toMatchObject({ data: 'next' })
  })
})

describe('POST /v1/ask', () => {
  test('sends the request to a named member, to the member that is responsible for a given key, or to any member', async () => {
    const api = apiOf()
    const ask = (query: string, body?: string, headers = {}) =>
      api.call('POST', `/v1/ask/stock?${query}`, { headers, ...(body !== undefined && { body }) })
    expect(await (await ask('member=bob', '7')).json()).toEqual({ left: 3 })
    await ask('owner=doc/1')
    api.cluster.answer = new Uint8Array([1, 2])
    const answer = await ask('any', 'raw', bytes)
    expect(answer.headers.get('content-type')).toBe('application/octet-stream')
    expect(new Uint8Array(await answer.arrayBuffer())).toEqual(new Uint8Array([1, 2]))
    expect(api.cluster.asked).toEqual([
      ['bob', 'stock', 7],
      [{ owner: 'doc/1' }, 'stock', undefined],
      [{ any: true }, 'stock', Uint8Array.from(Buffer.from('raw'))],
    ])
  })

  test('answers with an error if the agent leaves before the reply arrives', async () => {
    const api = apiOf()
    api.cluster.answer = 'never'
    const asking = api.call('POST', '/v1/ask/stock?any')
    while (api.cluster.asked.length === 0) await new Promise((resolve) => setImmediate(resolve))
    await api.agent.leave(1_000, false)
    const response = await asking
    expect(response.status).toBe(503)
    expect(await response.json()).toMatchObject({ code: 'ERR_CLOSED' })
  })

  test.each(['', 'member=a&any', 'owner=a&member=b', 'any&timeout=5'])(
    'refuses a missing or ambiguous target, and an invalid timeout: %s',
    async (query) => {
      const api = apiOf()
      expect((await api.call('POST', `/v1/ask/stock?${query}`)).status).toBe(400)
      expect(api.cluster.asked).toEqual([])
    },
  )
})
