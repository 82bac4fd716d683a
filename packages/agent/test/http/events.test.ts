// @module-tag slow
import { describe, expect, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { apiOf } from '../fakes/api.ts'
import { memberOf } from '../fakes/fake-memberlist.ts'
import { dataOf, idOf, open } from './frames.ts'

ignoreStalls()

type Api = ReturnType<typeof apiOf>

const health = (api: Api, score: number) => api.list.tell({ type: 'health', score })

describe('The event stream', () => {
  test('opens at once, and sends only new events', async () => {
    const api = apiOf()
    const { response, frame } = await open(api)
    expect(response.headers.get('content-type')).toBe('text/event-stream')
    expect(await frame()).toMatch(/^retry: 1000\nid: \S+$/)
    health(api, 1)
    expect(dataOf(await frame())).toMatchObject({
      event: 'health',
      score: 1,
      time: expect.any(String) as string,
    })
  })

  test('resumes after the event in Last-Event-ID', async () => {
    const api = apiOf()
    const first = await open(api)
    await first.frame()
    health(api, 1)
    const id = idOf(await first.frame())
    await first.cancel()
    health(api, 2)
    health(api, 3)
    const second = await open(api, { 'last-event-id': id })
    await second.frame()
    expect(dataOf(await second.frame())).toMatchObject({ score: 2 })
    expect(dataOf(await second.frame())).toMatchObject({ score: 3 })
  })

  test.each([
    ['no id', {}, { score: 1_100 }],
    ['an id of another run', { 'last-event-id': 'other-7' }, { code: 'events-missed' }],
  ])(
    'sends an event id first when it is opened with %s, so that a client that reconnects can resume from that position',
    async (_, given, next) => {
      const api = apiOf()
      for (let score = 0; score < 1_100; score++) health(api, score)
      const position = idOf(await (await open(api, given)).frame())
      health(api, 1_100)
      const { frame } = await open(api, { 'last-event-id': position })
      expect(idOf(await frame())).toBe(position)
      expect(dataOf(await frame())).toMatchObject(next)
    },
  )

  test('begins with all stored events if it is opened with ?after=0', async () => {
    const api = apiOf()
    health(api, 1)
    const { frame } = await open(api, {}, '/v1/events?after=0')
    await frame()
    expect(dataOf(await frame())).toMatchObject({ event: 'ready' })
    expect(dataOf(await frame())).toMatchObject({ event: 'health' })
  })

  test('sends a warning if the log has dropped events that the client missed', async () => {
    const api = apiOf()
    const { frame, cancel } = await open(api, { 'last-event-id': '0' })
    await frame()
    const id = idOf(await frame())
    await cancel()
    for (let score = 0; score < 1_100; score++) health(api, score)
    const second = await open(api, { 'last-event-id': id })
    await second.frame()
    expect(dataOf(await second.frame())).toMatchObject({ event: 'warning', code: 'events-missed' })
    expect(dataOf(await second.frame())).toMatchObject({ score: 1_100 - 1_024 })
  })

  test('ends when the member has left', async () => {
    const api = apiOf()
    const { frame } = await open(api)
    await frame()
    await api.agent.leave(1, false)
    expect(dataOf(await frame())).toMatchObject({ event: 'left' })
    expect(await frame()).toBeUndefined()
    expect(api.events.listeners).toBe(0)
  })

  test('disconnects a client that has stopped reading when the send buffer fills up', async () => {
    const api = apiOf()
    const { response } = await open(api)
    const bytes = new Uint8Array(400_000)
    for (let count = 0; count < 10; count++) {
      api.list.tell({
        type: 'message',
        bytes,
        via: 'stream',
        from: undefined,
        host: '10.0.0.1',
        port: 1,
      })
    }
    expect(api.events.listeners).toBe(0)
    expect(response.status).toBe(200)
  })

  test('removes its listener when the client disconnects', async () => {
    const api = apiOf()
    const { cancel, frame } = await open(api)
    await frame()
    expect(api.events.listeners).toBe(1)
    await cancel()
    await expect.poll(() => api.events.listeners).toBe(0)
    api.list.tell({ type: 'join', member: memberOf('b') })
  })

  test('is not opened for a HEAD request', async () => {
    const api = apiOf()
    const response = await api.call('HEAD', '/v1/events')
    expect(response.headers.get('content-type')).toBe('text/event-stream')
    expect(api.events.listeners).toBe(0)
  })

  test('answers 503 to a new client when 64 clients are already connected', async () => {
    const api = apiOf()
    for (let count = 0; count < 64; count++) await open(api)
    const refused = await api.call('GET', '/v1/events')
    expect(refused.status).toBe(503)
    expect(refused.headers.get('retry-after')).toBe('5')
  })
})
