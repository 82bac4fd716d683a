import { once } from 'node:events'
import { createServer } from 'node:https'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { globalClock, systemClock } from '../../../memberlist/src/clock.ts'
import { CERTIFIED_NAME, certificateOf } from '../../../memberlist/src/links/sockets/certificate.ts'
import { Connections } from '../../src/coordinators/kubernetes/connections.ts'

const { cert, key } = certificateOf(Buffer.alloc(32))

/** A pool with `size` idle connections, on a clock that only the test advances. */
async function poolOf(size: number, patienceMs = 0) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  const realClock = { ...systemClock }
  Object.assign(systemClock, globalClock)
  const server = createServer({ cert, key, keepAliveTimeout: 0 })
  const pool = new Connections(patienceMs)
  onTestFinished(() => {
    pool.close()
    server.close().closeAllConnections()
    Object.assign(systemClock, realClock)
    vi.useRealTimers()
  })
  const numbers = new Map()
  server.on('secureConnection', (socket) => numbers.set(socket, numbers.size + 1))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `https://127.0.0.1:${server.address().port}`
  const exchange = (signal: AbortSignal, method = 'GET', needsNew = false, path = '') =>
    pool
      .exchange(url + path, { method, ca: cert, servername: CERTIFIED_NAME }, '', signal, needsNew)
      .catch(() => 'closed')
  /** Resolves when the server has the request, with the number of its connection. */
  const send = async (method?: string, needsNew?: boolean) => {
    const caller = new AbortController()
    const reply = exchange(caller.signal, method, needsNew)
    const [{ socket }, response] = await once(server, 'request')
    const answer = async () => {
      response.end('answer')
      const result = await reply
      // The agent takes the connection back after the reply has ended.
      await new Promise((resolve) => setImmediate(resolve))
      return result.body ?? result
    }
    return { connection: numbers.get(socket), answer, giveUp: () => caller.abort() }
  }
  const sendMany = async (count: number) => {
    const requests = []
    while (requests.length < count) requests.push(await send())
    return requests
  }
  for (const { answer } of await sendMany(size)) await answer()
  return { server, exchange, send, sendMany }
}

describe('after a request to Kubernetes has timed out, the connection pool', () => {
  it('closes the idle connections, even one that answered early in that request', async () => {
    const { send, sendMany } = await poolOf(4)
    const [lost, early] = await sendMany(2)
    vi.advanceTimersByTime(100)
    await early.answer()
    vi.advanceTimersByTime(2_900)
    lost.giveUp()
    expect((await send()).connection).toBe(5)
  })

  it('keeps an idle connection that answered late in that request', async () => {
    const { send, sendMany } = await poolOf(4)
    const [lost, late] = await sendMany(2)
    vi.advanceTimersByTime(2_000)
    await late.answer()
    vi.advanceTimersByTime(1_000)
    lost.giveUp()
    expect((await send()).connection).toBe(late.connection)
  })

  it.each([
    [2_999, 'answer'],
    [3_000, 'closed'],
  ])('with a patience of 3 s, treats a reply after %i ms as: %s', async (delayMs, outcome) => {
    const { send } = await poolOf(1, 3_000)
    const slow = await send()
    vi.advanceTimersByTime(250)
    slow.giveUp()
    vi.advanceTimersByTime(delayMs - 250)
    expect(await slow.answer()).toBe(outcome)
  })

  it.each(['POST', 'PUT', 'DELETE'])('ends a %s at once, despite its patience', async (method) => {
    const { send } = await poolOf(1, 3_000)
    const write = await send(method)
    write.giveUp()
    expect(await write.answer()).toBe('closed')
  })

  it('ends a read at once if it is still connecting', async () => {
    const { exchange } = await poolOf(0, 3_000)
    const caller = new AbortController()
    const reply = exchange(caller.signal)
    await new Promise((resolve) => process.nextTick(resolve))
    caller.abort()
    expect(await reply).toBe('closed')
  })

  it('has patience with only six reads at a time', async () => {
    const { sendMany } = await poolOf(0, 3_000)
    for (let round = 0; round < 2; round++) {
      const reads = await sendMany(8)
      for (const { giveUp } of reads) giveUp()
      const outcomes = await Promise.all(reads.map(({ answer }) => answer()))
      expect(outcomes).toEqual([...Array(6).fill('answer'), 'closed', 'closed'])
    }
  })

  it.each([
    [2_999, 'answer'],
    [3_000, 'closed'],
  ])(
    'counts the timeout from the end of the queue, and treats a reply after %i ms as: %s',
    async (delayMs, outcome) => {
      const { send, sendMany } = await poolOf(0)
      const [first] = await sendMany(8)
      const queued = send()
      vi.advanceTimersByTime(2_900)
      await first.answer()
      const { giveUp, answer } = await queued
      vi.advanceTimersByTime(100)
      giveUp()
      vi.advanceTimersByTime(delayMs - 100)
      expect(await answer()).toBe(outcome)
    },
  )
})

it('the pool of connections to Kubernetes opens a new connection on request, although others are idle', async () => {
  const { send } = await poolOf(4)
  expect((await send('GET', true)).connection).toBe(5)
})

it('a full pool of connections to Kubernetes sends writes first, then the newest read, and no abandoned request', async () => {
  const { server, exchange, sendMany } = await poolOf(0)
  const [first] = await sendMany(8)
  const paths = []
  server.on('request', ({ url }, response) => paths.push(url) && response.end())
  const [waiting, abandoned] = [new AbortController(), new AbortController()]
  const replies = [
    exchange(waiting.signal, 'GET', false, '/old'),
    exchange(waiting.signal, 'PUT', false, '/put'),
    exchange(abandoned.signal, 'PUT', false, '/abandoned'),
    exchange(waiting.signal, 'POST', false, '/post'),
    exchange(waiting.signal, 'GET', false, '/new'),
  ]
  abandoned.abort()
  expect(await replies[2]).toBe('closed')
  await first.answer()
  await Promise.all(replies)
  expect(paths).toEqual(['/put', '/post', '/new', '/old'])
})
