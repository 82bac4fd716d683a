// @module-tag slow
import { EventEmitter, once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { connect, type Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { heapLimit } from '@hearsay/memberlist/internal'
import { afterEach, describe, expect, onTestFinished, test } from 'vitest'
import { problemSchema } from '../../src/contract/schemas.ts'
import { PipelinedRequests } from '../../src/daemon/http/server/pipelined-requests.ts'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { apiOf } from '../fakes/api.ts'

const open: HttpServer[] = []
afterEach(async () => {
  for (const server of open.splice(0)) await server[Symbol.asyncDispose]()
})

async function listen(port = 0, host = '127.0.0.1') {
  const { answer } = apiOf()
  const server = await HttpServer.listen({ host, port }, answer)
  open.push(server)
  return server
}

/** Sends the text, and returns everything that the server sends until it closes the connection. */
function exchange(port: number, text: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let answer = ''
    const socket = connect(port, '127.0.0.1', () => socket.write(text))
    socket.setEncoding('utf8').on('data', (chunk: string) => {
      answer += chunk
    })
    socket.once('close', () => resolve(answer)).once('error', reject)
  })
}

const short = { headersMs: 50, requestMs: 50, checkIntervalMs: 10 }
const chunk = new Uint8Array(65_536)

describe('A slow client', () => {
  const get = 'GET /v1/self HTTP/1.1\r\nHost: localhost\r\n'
  const post = 'POST /v1/broadcast HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n'
  test.each([
    ['headers', `${get}X-A: b\r\n`],
    ['its body', `${post}half`],
  ])('that never finishes sending %s gets 408, and is disconnected', async (_, text) => {
    const { answer: answers, list } = apiOf()
    const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, answers, short)
    open.push(server)
    const answer = await exchange(server.bound.port, text)
    expect(answer).toMatch(/^HTTP\/1\.1 408 [\s\S]*application\/problem\+json/)
    expect(answer).toContain('"code":"ERR_TIMEOUT"')
    expect(list.asked).toEqual([])
  })

  test('that does not read its response is disconnected, and the unsent part of the response is dropped', async () => {
    let taken = 0
    const { promise: untilDropped, resolve: dropped } = Promise.withResolvers<number>()
    const server = await HttpServer.listen(
      { host: '127.0.0.1', port: 0 },
      (_, outgoing) => {
        outgoing.once('close', () => dropped(taken))
        const go = () => {
          do taken += chunk.length
          while (outgoing.write(chunk))
          outgoing.once('drain', go)
        }
        go()
      },
      { stuckAnswerMs: 50 },
    )
    open.push(server)
    const socket = connect(server.bound.port, '127.0.0.1', () => socket.write(`${get}\r\n`))
    socket.pause().on('error', () => undefined)
    // Only the kernel's buffers at both ends were filled. The server queued nothing more.
    expect(await untilDropped).toBeLessThan(1_000 * chunk.length)
    socket.destroy()
  })

  test('that waits on an idle event stream is not disconnected', async () => {
    const { answer, events } = apiOf()
    const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, answer, {
      ...short,
      stuckAnswerMs: 20,
    })
    open.push(server)
    // On a busy machine, the request itself could miss the short timeouts. So they begin after it.
    const { headersTimeout, requestTimeout } = server.server
    Object.assign(server.server, { headersTimeout: 0, requestTimeout: 0 })
    const socket = connect(server.bound.port, '127.0.0.1', () =>
      socket.write('GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n'),
    )
    let text = ''
    socket.setEncoding('utf8').on('data', (part: string) => {
      text += part
    })
    while (events.listeners === 0) await new Promise((resolve) => setImmediate(resolve))
    Object.assign(server.server, { headersTimeout, requestTimeout })
    // The 408 on another connection proves that the timeout has passed.
    expect(await exchange(server.bound.port, get)).toContain('408')
    expect(await exchange(server.bound.port, get)).toContain('408')
    events.append({ event: 'health', score: 7 })
    while (!text.includes('"score":7')) await new Promise((resolve) => setImmediate(resolve))
    socket.destroy()
  })
})

describe('Pipelined reads of a large value', () => {
  test('are all answered, although their responses do not fit in memory together', async () => {
    const api = apiOf()
    const value = new Uint8Array(16 * 1_048_576)
    expect((await api.call('PUT', '/v1/kv/a', { body: value })).status).toBe(200)
    const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, api.answer)
    open.push(server)
    const ask = (last: boolean) =>
      `GET /v1/kv/a HTTP/1.1\r\nHost: localhost\r\n${last ? 'Connection: close\r\n' : ''}\r\n`
    const count = await new Promise<number>((resolve, reject) => {
      let bytes = 0
      const socket = connect(server.bound.port, '127.0.0.1', () =>
        socket.write(ask(false).repeat(7) + ask(true)),
      )
      socket.on('data', ({ length }) => {
        bytes += length
      })
      socket.once('close', () => resolve(bytes)).once('error', reject)
    })
    expect(Math.floor(count / value.length)).toBe(8)
  })
})

test('Pipelined reads of a small value are all answered, with few responses in memory at a time', async () => {
  const api = apiOf()
  await api.call('PUT', '/v1/kv/a', { body: 'v'.repeat(16_000) })
  const responses = []
  let maxUnsentBytes = 0
  const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, (incoming, outgoing) => {
    responses.push(outgoing)
    outgoing.once('finish', () => {
      const unsentBytes = responses.reduce((sum, each) => sum + each.writableLength, 0)
      maxUnsentBytes = Math.max(maxUnsentBytes, unsentBytes)
    })
    api.answer(incoming, outgoing)
  })
  open.push(server)
  const get = 'GET /v1/kv/a HTTP/1.1\r\nHost: localhost\r\n'
  const requests = `${`${get}\r\n`.repeat(499)}${get}Connection: close\r\n\r\n`
  const answers = await exchange(server.bound.port, requests)
  expect(answers.match(/HTTP\/1.1 200/g)).toHaveLength(500)
  expect(maxUnsentBytes).toBeLessThan(8 * 16_000)
})

describe('With room for three pipelined requests', () => {
  const get = (path) => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`
  const last = 'GET /last HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n'

  /** Another connection has one request that is never answered, and `count` more behind it. */
  async function besideWaiting(count = 2) {
    const served: string[] = []
    const { promise: arrived, resolve } = Promise.withResolvers<Socket>()
    const answer = ({ url, socket }, outgoing) => {
      served.push(url)
      if (url === '/behind') resolve(socket)
      if (!url.startsWith('/never')) outgoing.end()
    }
    const bounds = { heapPerPipelinedBytes: heapLimit() / 3 }
    const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, answer, bounds)
    open.push(server)
    const { port } = server.bound
    const other = connect(port, '127.0.0.1').on('error', () => undefined)
    onTestFinished(() => void other.destroy())
    other.write(get('/never') + get('/').repeat(count - 1) + get('/behind'))
    const waiting = await arrived
    served.length = 0
    return { port, served, waiting }
  }

  test('a connection that sends a fourth is closed, and none of its later requests runs', async () => {
    const { port, served } = await besideWaiting()
    await exchange(port, get('/1') + get('/2') + get('/3') + last).catch(() => undefined)
    expect(served).toEqual(['/1', '/2'])
  })

  test('a connection may have one waiting request even if others have taken all the room', async () => {
    const { port } = await besideWaiting(3)
    const answers = await exchange(port, get('/1') + last)
    expect(answers.match(/200 OK/g)).toHaveLength(2)
  })

  test('the ignored requests behind a URL with unescaped UTF-8 count too', async () => {
    const { port, served } = await besideWaiting()
    await exchange(port, get('/never/é') + get('/2') + get('/3')).catch(() => undefined)
    expect(served).toEqual(['/never/%C3%A9'])
  })

  test('a request that has had its turn leaves room for the next', async () => {
    const { port } = await besideWaiting()
    const socket = connect(port, '127.0.0.1').setEncoding('utf8')
    let answers = ''
    socket.write(get('/1') + get('/2'))
    for await (const text of socket) {
      answers += text
      if (answers.match(/200 OK/g)?.length === 2) socket.write(get('/3') + last)
    }
    expect(answers.match(/200 OK/g)).toHaveLength(4)
  })

  test('a closed connection leaves room for others', async () => {
    const { port, waiting } = await besideWaiting()
    await once(waiting.destroy(), 'close')
    const answers = await exchange(port, get('/1') + get('/2') + get('/3') + last)
    expect(answers.match(/200 OK/g)).toHaveLength(4)
  })
})

describe('The count of pipelined requests', () => {
  const waitingResponse = () => Object.assign(new EventEmitter(), { socket: null })

  test('does not fall twice for a response that gets its turn after its connection has closed', async () => {
    const [pipelined, response] = [new PipelinedRequests(1), waitingResponse()]
    const [closed, other] = [new PassThrough(), new PassThrough()]
    pipelined.admit(closed, response)
    await once(closed.destroy(), 'close')
    response.emit('socket', closed)
    const admit = () => pipelined.admit(other, waitingResponse())
    expect([admit(), admit()]).toEqual([true, false])
  })

  test('adds only one listener to a connection, however many requests it sends', () => {
    const [pipelined, socket] = [new PipelinedRequests(1), new PassThrough()]
    for (const response of [waitingResponse(), waitingResponse()]) {
      pipelined.admit(socket, response)
      response.emit('socket', socket)
    }
    expect(socket.listenerCount('close')).toBe(1)
  })
})

describe('When a request is malformed, the server sends an application/problem+json error', () => {
  test.each([
    [
      400,
      'a control character in the URL',
      'GET /get?key=\u0001 HTTP/1.1\r\nHost: localhost\r\n\r\n',
    ],
    [
      431,
      'endless headers',
      `GET / HTTP/1.1\r\nHost: localhost\r\nX: ${'x'.repeat(20_000)}\r\n\r\n`,
    ],
    [400, 'no HTTP at all', 'hello\r\n\r\n'],
  ])('with status %i if the request contains %s', async (status, _, text) => {
    const { bound } = await listen()
    const [head = '', body = ''] = (await exchange(bound.port, text)).split('\r\n\r\n')
    expect(head).toContain('content-type: application/problem+json')
    expect(problemSchema.parse(JSON.parse(body))).toMatchObject({ status })
  })
})

describe('The HTTP server', () => {
  test('closes the connection that has been idle the longest when a new client arrives at the connection limit', async () => {
    const { answer } = apiOf()
    const at = { host: '127.0.0.1', port: 0 }
    const server = await HttpServer.listen(at, answer, { connections: 2 })
    open.push(server)
    const { port } = server.bound
    const put = 'PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n'
    const events = 'GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n'
    const ended: string[] = []
    const client = async (name: string, text: string) => {
      const socket = connect(port, '127.0.0.1')
      socket.on('error', () => {}).once('close', () => ended.push(name))
      await once(socket, 'connect')
      socket.write(text)
      if (text === events) await once(socket, 'data')
      onTestFinished(() => void socket.destroy())
    }
    await client('events', events)
    await client('silent', '')
    await client('slow', put)
    const health = 'GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n'
    expect(await exchange(port, health)).toContain('200 OK')
    await expect.poll(() => ended).toEqual(['silent'])
    await client('next', '')
    expect(await exchange(port, health)).toContain('200 OK')
    await expect.poll(() => ended).toEqual(['silent', 'slow'])
  })

  test('answers a request that is sent over a plain socket', async () => {
    const { bound } = await listen()
    const answer = await exchange(
      bound.port,
      'GET /v1/self HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n',
    )
    expect(answer).toMatch(/^HTTP\/1\.1 200 OK\r\n/)
    expect(answer).toContain('"name":"self"')
  })

  test('decodes a member name that has a slash and bytes that are not UTF-8', async () => {
    const { bound } = await listen()
    const answer = await exchange(
      bound.port,
      'GET /v1/members/a%2Fb%FF HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n',
    )
    expect(answer).toContain('No member is called \\"a/b\\udcff\\".')
  })

  test.each([
    ['a host that is none', 'GET / HTTP/1.1\r\nHost: a b<>\r\nConnection: close\r\n\r\n'],
    ['no host', 'GET / HTTP/1.0\r\n\r\n'],
    [
      'a name as absolute target',
      'GET http://x\\y/ HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n',
    ],
  ])('refuses a request with %s', async (_, text) => {
    const { bound } = await listen()
    expect(await exchange(bound.port, text)).toMatch(/^HTTP\/1\.1 (400|403) /)
  })

  test.each([
    ['GET /readyz', 200],
    ['HEAD /healthz', 200],
    ['GET /v1/self', 403],
    ['GET /add?key=a', 403],
  ])(
    'answers a %s request that has no Host header with status %i, even right after it has accepted a health check without that header',
    async (call, status) => {
      const { port } = (await listen()).bound
      await exchange(port, 'GET /healthz HTTP/1.0\r\n\r\n')
      expect(await exchange(port, `${call} HTTP/1.0\r\n\r\n`)).toMatch(`HTTP/1.1 ${status} `)
    },
  )

  test('refuses headers over 16 KiB', async () => {
    const { bound } = await listen()
    const text = `GET / HTTP/1.1\r\nHost: localhost\r\nX: ${'x'.repeat(17_000)}\r\n\r\n`
    expect(await exchange(bound.port, text)).toMatch(/^HTTP\/1\.1 431 /)
  })

  test('names the address in its error if the port is in use', async () => {
    const { bound } = await listen()
    await expect(listen(bound.port)).rejects.toMatchObject({
      code: 'ERR_ADDRESS_IN_USE',
      message: expect.stringContaining(`127.0.0.1:${bound.port} is taken`) as string,
    })
  })

  test('names the address in its error when it is told to listen on an address that this machine does not have', async () => {
    await expect(listen(0, '192.0.2.1')).rejects.toMatchObject({
      code: 'ERR_BIND',
      message: expect.stringContaining('is not an address of this machine') as string,
    })
  })

  test('answers 400 and changes nothing if a body is truncated', async () => {
    const { answer, call, store, stderr } = apiOf()
    const at = { host: '127.0.0.1', port: 0 }
    let answering: ServerResponse | undefined
    const server = await HttpServer.listen(at, (incoming, outgoing) => {
      answering = outgoing
      answer(incoming, outgoing)
    })
    open.push(server)
    const socket = connect(server.bound.port, '127.0.0.1')
    const head = 'PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n'
    socket.write(`${head}half`)
    while (answering === undefined) await new Promise((resolve) => setImmediate(resolve))
    socket.destroy()
    await expect.poll(() => answering?.statusCode).toBe(400)
    expect(store.asked).toEqual([])
    expect(stderr.text).toBe('')
    expect((await call('PUT', '/v1/kv/a', { body: 'whole' })).status).toBe(200)
  })

  test('ends streams when it stops', async () => {
    const { answer, events } = apiOf()
    const at = { host: '127.0.0.1', port: 0 }
    const server = await HttpServer.listen(at, answer)
    const streaming = exchange(
      server.bound.port,
      'GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n',
    )
    while (events.listeners === 0) await new Promise((resolve) => setImmediate(resolve))
    await server[Symbol.asyncDispose]()
    expect(await streaming).toContain('text/event-stream')
  })
})
