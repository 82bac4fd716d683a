import { once } from 'node:events'
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { HttpExchange } from '../../src/http/server/exchange.ts'
import { HttpServer } from '../../src/http/server/server.ts'
import { apiOf } from '../fakes/api.ts'

const get = (path: string) => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`
const put = (path: string, body: string, length = body.length) =>
  `PUT ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${length}\r\n\r\n${body}`
const statusesIn = (answers: string) =>
  Array.from(answers.matchAll(/HTTP\/1\.1 (\d+)/g), ([, status]) => Number(status))

async function connectTo(answer: RequestListener) {
  const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, answer)
  const socket = connect(server.bound.port, '127.0.0.1')
  onTestFinished(async () => {
    socket.destroy()
    await server[Symbol.asyncDispose]()
  })
  return socket
}

/** A request whose client has left before the API gets to it. */
async function abandoned(request: string) {
  let arrived = (_: [IncomingMessage, ServerResponse]) => {}
  const arrival = new Promise<[IncomingMessage, ServerResponse]>((resolve) => {
    arrived = resolve
  })
  const socket = await connectTo((...exchange) => arrived(exchange))
  socket.write(request)
  const [incoming, outgoing] = await arrival
  socket.destroy()
  await once(outgoing, 'close')
  await nextTurn()
  return [incoming, outgoing] as const
}

describe('Although requests are served at the end of the turn,', () => {
  test('a client that closes its side right after the request gets the answer', async () => {
    const socket = await connectTo(apiOf().answer)
    expect(statusesIn(await text(socket.end(get('/v1/self'))))).toEqual([200])
  })

  test('a request is answered before the unreadable bytes that follow it', async () => {
    const socket = await connectTo(apiOf().answer)
    socket.write(`${get('/v1/self')}hello\r\n\r\n`)
    expect(statusesIn(await text(socket))).toEqual([200, 400])
  })

  test('a stream is not opened for a client that has left meanwhile', async () => {
    const { answer, events } = apiOf()
    answer(...(await abandoned(get('/v1/events'))))
    await nextTurn()
    expect(events.listeners).toBe(0)
  })

  test('the rest of a body is not awaited from a client that has left meanwhile', async () => {
    const { answer, store } = apiOf()
    const [incoming, outgoing] = await abandoned(put('/v1/kv/a', 'half', 9))
    answer(incoming, outgoing)
    await nextTurn()
    expect([outgoing.statusCode, store.asked]).toEqual([400, []])
  })
})

test('Pipelined requests are answered in order, and HEAD without the value', async () => {
  const { answer, call } = apiOf()
  for (const key of ['a', 'b', 'c']) await call('PUT', `/v1/kv/${key}`, { body: `<${key}>` })
  const socket = await connectTo(answer)
  const head = get('/v1/kv/b').replace('GET', 'HEAD')
  const last = get('/v1/kv/c').replace('Host', 'Connection: close\r\nHost')
  socket.write(get('/v1/kv/a') + head + last)
  const answers = await text(socket)
  expect(statusesIn(answers)).toEqual([200, 200, 200])
  expect(answers.match(/<.>/g)).toEqual(['<a>', '<c>'])
})

test('The requests of a connection share one signal, which aborts when it closes', async () => {
  const signals: AbortSignal[] = []
  const socket = await connectTo((incoming, outgoing) => {
    signals.push(new HttpExchange(incoming, outgoing).connectionClosed)
    outgoing.end()
  })
  for (const path of ['/a', '/b']) {
    socket.write(get(path))
    await once(socket, 'data')
  }
  expect(signals[1]).toBe(signals[0])
  expect(signals[0].aborted).toBe(false)
  socket.destroy()
  await once(signals[0], 'abort')
})
