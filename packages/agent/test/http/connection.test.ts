import { once } from 'node:events'
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { HttpExchange } from '../../src/daemon/http/server/exchange.ts'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { apiOf } from '../fakes/api.ts'

ignoreStalls()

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

/** Returns a request whose client has disconnected before the API handles it. */
async function abandoned(request: string) {
  const { promise: arrival, resolve: arrived } =
    Promise.withResolvers<[IncomingMessage, ServerResponse]>()
  const socket = await connectTo((...exchange) => arrived(exchange))
  socket.write(request)
  const [incoming, outgoing] = await arrival
  socket.destroy()
  await once(outgoing, 'close')
  await nextTurn()
  return [incoming, outgoing] as const
}

describe('The HTTP server, which defers requests to the end of the event loop turn,', () => {
  test('answers a client that half-closes the connection right after its request', async () => {
    needs('half-closed requests')
    const socket = await connectTo(apiOf().answer)
    expect(statusesIn(await text(socket.end(get('/v1/self'))))).toEqual([200])
  })

  test('answers a valid request before it rejects the malformed bytes that follow', async () => {
    const socket = await connectTo(apiOf().answer)
    socket.write(`${get('/v1/self')}hello\r\n\r\n`)
    expect(statusesIn(await text(socket))).toEqual([200, 400])
  })

  test('opens no stream for a client that disconnected while its request was deferred', async () => {
    const { answer, events } = apiOf()
    answer(...(await abandoned(get('/v1/events'))))
    await nextTurn()
    expect(events.listeners).toBe(0)
  })

  test('does not wait for the request body of a client that disconnected while its request was deferred', async () => {
    const { answer, store } = apiOf()
    const [incoming, outgoing] = await abandoned(put('/v1/kv/a', 'half', 9))
    answer(incoming, outgoing)
    await nextTurn()
    expect([outgoing.statusCode, store.asked]).toEqual([400, []])
  })
})

test('Pipelined requests are answered in order, and a pipelined HEAD request gets a response without a body', async () => {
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

describe('Pipelined requests take effect in order', () => {
  const last = get('/v1/kv/k').replace('Host', 'Connection: close\r\nHost')
  const numbers = (count: number) => Array.from({ length: count }, (_, index) => String(index))
  const writes = (values: string[]) => values.map((value) => put('/v1/kv/k', value)).join('')

  async function send(answer: RequestListener, requests: string) {
    const socket = await connectTo(answer)
    socket.write(requests + last)
    return await text(socket)
  }

  test('when the agent is overloaded', async () => {
    const { answer, store } = apiOf()
    let now = performance.now()
    const slow = vi.spyOn(performance, 'now').mockImplementation(() => (now += 4))
    onTestFinished(() => slow.mockRestore())
    expect(await send(answer, writes(numbers(200)))).toMatch(/199$/)
    expect(store.asked.map(({ value }) => value)).toEqual(numbers(200))
  })

  test('when one of them writes a value so large that it is transferred in parts', async () => {
    const { answer } = apiOf()
    const large = 'x'.repeat(70_000)
    const answers = await send(answer, writes([large]) + get('/v1/kv/k') + writes(['small']))
    expect([answers.includes(large), answers.slice(-5)]).toEqual([true, 'small'])
  })

  test('when an earlier request fails', async () => {
    const answers = await send(apiOf().answer, get('/v1/kv/k') + writes(['a']))
    expect(statusesIn(answers)).toEqual([404, 200, 200])
  })

  test('without waiting for each write to reach the disk', async () => {
    const { answer, store } = apiOf()
    const syncs: (() => void)[] = []
    const write = store.put.bind(store)
    store.put = async (...given) => {
      const result = write(...given)
      await new Promise<void>((resolve) => {
        if (syncs.push(resolve) === 3) for (const sync of syncs) sync()
      })
      return await result
    }
    expect(statusesIn(await send(answer, writes(numbers(3))))).toEqual([200, 200, 200, 200])
  })

  test.each([
    ['POST /v1/ask/stock?any', 'cluster', 'ask'],
    ['POST /v1/members/self/ping', 'list', 'ping'],
    ['POST /v1/broadcast?wait', 'list', 'broadcast'],
    ['GET /del?key=old', 'store', 'delete'],
  ])('without waiting for a slow %s to finish', async (call, part, method) => {
    const api = apiOf()
    await api.store.put('old', Buffer.from('a'))
    const never = new Promise(() => undefined)
    const slow = vi.spyOn(api[part], method)
    slow.mockReturnValue(method === 'broadcast' ? { finished: never } : never)
    const socket = await connectTo(api.answer)
    const request = `${call} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n`
    socket.write(request + request + writes(['b']))
    const sentAt = performance.now()
    await expect.poll(() => api.store.get('k'), { interval: 1 }).toBeTruthy()
    expect(performance.now() - sentAt).toBeLessThan(4_000)
    expect(slow).toHaveBeenCalledTimes(2)
  })

  test('even when the first one is blocked, and the server stops reading further requests in the meantime', {
    tags: 'slow',
  }, async () => {
    const { agent, answer, store } = apiOf()
    store.counters = { peers: 1, peersAhead: 1 }
    agent.readiness.firstCopy.begin(0)
    let read = 0
    const counting: RequestListener = (incoming, outgoing) => {
      read++
      answer(incoming, outgoing)
    }
    const values = numbers(1_000).map((value) => value.padEnd(500))
    const answers = send(counting, get('/v1/kv/k') + writes(values))
    await expect.poll(() => read, { interval: 1 }).toBeGreaterThan(0)
    for (let turn = 0; turn < 50; turn++) await nextTurn()
    expect(read).toBeLessThan(300)
    store.counters = { peers: 1 }
    await answers
    expect(store.asked.map(({ value }) => value)).toEqual(values)
  })
})

test('All requests on one connection share an abort signal, which fires when the connection closes', async () => {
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
