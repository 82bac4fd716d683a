import { once } from 'node:events'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { apiOf } from '../fakes/api.ts'

const get = (url: string, headers = 'Host: localhost\r\n') =>
  `GET ${url} HTTP/1.1\r\n${headers}\r\n`
const statusesIn = (responses: string) =>
  Array.from(responses.matchAll(/HTTP\/1\.1 (\d+)/g), ([, status]) => Number(status))

async function serving(options = {}, bounds = {}) {
  const api = apiOf(options)
  const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, api.answer, bounds)
  onTestFinished(() => server[Symbol.asyncDispose]())
  const open = async () => {
    const socket = connect({ port: server.bound.port, host: '127.0.0.1', noDelay: true })
    onTestFinished(() => void socket.destroy())
    await once(socket, 'connect')
    return socket
  }
  /** Returns everything that the server sends until it closes the connection. */
  const send = async (request: string | Buffer) => {
    const socket = await open()
    socket.write(request)
    return await text(socket)
  }
  const stored = (key: string) => Buffer.from(api.store.get(key)?.value ?? '').toString()
  return { ...api, open, send, stored }
}

describe('A request with raw (not percent-encoded) UTF-8 in its URL', () => {
  test('is served, and its connection is then closed', async () => {
    const { send, stored } = await serving()
    const response = await send(get('/add?key=键&val=你好+%21😀'))
    expect(response).toMatch(/^HTTP\/1\.1 200 .*connection: close/s)
    expect(stored('键')).toBe('你好 !😀')
  })

  test('keeps its body unchanged, however large', { tags: 'slow' }, async () => {
    const { send, stored } = await serving()
    const body = '你好\n'.repeat(100_000)
    const length = `Content-Length: ${Buffer.byteLength(body)}`
    await send(`PUT /v1/kv/键 HTTP/1.1\r\nHost: localhost\r\n${length}\r\n\r\n${body}`)
    expect(stored('键') === body).toBe(true)
    expect((await send(get('/v1/kv/键'))).endsWith(body)).toBe(true)
  })

  test('is served even when it follows another request on the same connection and arrives in several chunks', async () => {
    const { open, stored } = await serving()
    const socket = await open()
    socket.write(get('/healthz'))
    await once(socket, 'data')
    const response = text(socket)
    const request = Buffer.from(get('/add?key=a&val=你好'))
    const cut = request.indexOf('你') + 1
    socket.write(request.subarray(0, cut))
    for (const byte of request.subarray(cut)) {
      await nextTurn()
      socket.write(Buffer.of(byte))
    }
    expect([statusesIn(await response), stored('a')]).toEqual([[200], '你好'])
  })

  test('can open a stream, which ends when the client disconnects', async () => {
    const { open, store } = await serving()
    const socket = await open()
    socket.write(get('/v1/kv?watch&prefix=键'))
    await once(socket, 'data')
    expect([store.watched, store.watchers]).toEqual([[{ prefix: '键' }], 1])
    socket.destroy()
    await expect.poll(() => store.watchers, { interval: 1 }).toBe(0)
  })

  test('is executed, but requests that are pipelined after it are not', async () => {
    const { send, store } = await serving()
    const responses = await send(get('/add?key=键&val=1') + get('/add?key=b&val=2'))
    expect([statusesIn(responses), store.asked.length]).toEqual([[200], 1])
  })

  test("is logged with the client's address if its token is wrong", async () => {
    const { send, stderr } = await serving({ token: 'sesame' })
    const headers = 'Host: localhost\r\nAuthorization: Bearer wrong\r\n'
    expect(statusesIn(await send(get('/get?key=键', headers)))).toEqual([401])
    expect(stderr.text).toContain('from 127.0.0.1 ')
  })

  const url = '/add?key=键&val=1'
  test.each([
    [400, 'invalid UTF-8', Buffer.from(get('/add?key=a&val=\xc4\xe3'), 'latin1')],
    [400, 'a control character', get(`${url}\x01`)],
    [400, 'a space', get(`${url} 2`)],
    [400, 'a bare line feed', `GET ${url} HTTP/1.1\r\nHost: localhost\n\r\n`],
    [400, 'a non-ASCII header name', get(url, 'Host: localhost\r\n键: 1\r\n')],
    [400, 'two lengths', get(url, 'Content-Length: 1\r\nTransfer-Encoding: chunked\r\n')],
    [403, 'a foreign host', get(url, 'Host: elsewhere.example\r\n')],
    [431, 'a line that does not end', `GET ${url}${'x'.repeat(17_000)}`],
  ])('gets %i and changes nothing if it also has %s', async (status, _, request) => {
    const { send, store } = await serving()
    expect([statusesIn(await send(request)), store.asked]).toEqual([[status], []])
  })

  test('is not served if it follows a rejected request, even when it starts exactly at a chunk boundary', async () => {
    const { open, store } = await serving()
    const socket = await open()
    const closed = new Promise((resolve) => socket.on('error', () => {}).once('close', resolve))
    // Node reads 64 KiB at a time.
    socket.resume().write(get('/add?key=\x01').padEnd(65_536) + get(url))
    await closed
    await nextTurn()
    expect(store.asked).toEqual([])
  })

  test('is not served while an earlier response on its connection is unfinished', async () => {
    const { open, store } = await serving()
    const socket = await open()
    socket.write(get('/v1/events'))
    await once(socket, 'data')
    socket.write(get(url))
    await once(socket, 'close')
    expect(store.asked).toEqual([])
  })

  test('gets 408 if the client never finishes the request line', async () => {
    const { send } = await serving({}, { headersMs: 50, requestMs: 50, checkIntervalMs: 10 })
    expect(statusesIn(await send(`GET ${url}`))).toEqual([408])
  })

  test('gets 400 if it is pipelined behind another request', async () => {
    const { send, store } = await serving()
    expect([statusesIn(await send(get('/v1/self') + get(url))), store.asked]).toEqual([
      [200, 400],
      [],
    ])
  })
})
