import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { httpLimits } from '../../src/contract/limits.ts'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { StartingApp } from '../../src/daemon/http/starting-app.ts'
import { apiOf } from '../fakes/api.ts'
import { ask } from '../fakes/ask.ts'

async function loading() {
  const starting = new StartingApp({}, [])
  const arrived = []
  let onArrival = () => {}
  const server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, (incoming, outgoing) => {
    starting.answer(incoming, outgoing)
    arrived.push({ incoming, outgoing })
    onArrival()
  })
  onTestFinished(() => server[Symbol.asyncDispose]())
  const { port } = server.bound
  /** Pipelines requests, and resolves when all have arrived. */
  const send = async (...requests) => {
    const socket = connect(port, '127.0.0.1').on('error', () => {})
    onTestFinished(() => void socket.destroy())
    const count = arrived.length + requests.length
    socket.write(requests.join(''))
    await new Promise((resolve) => {
      onArrival = () => arrived.length === count && resolve()
    })
    return socket
  }
  const call = (path, host = 'localhost') => ask(port, 'GET', path, { headers: { host } })
  return { arrived, call, send, starting }
}

const put = (key, value) =>
  `PUT /v1/kv/${key} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n${value}`

test('While the store loads, the agent is alive but not ready, and reports its progress', async () => {
  const { call, starting } = await loading()
  starting.loaded = 0.427
  expect(await (await call('/healthz')).json()).toEqual({ status: 'ok', loadedPercent: 42 })
  const ready = await call('/readyz')
  expect([ready.status, (await ready.json()).reasons]).toEqual([
    503,
    [{ code: 'loading', text: expect.stringContaining('42 %') }],
  ])
  expect((await call('/healthz', 'evil.example')).status).toBe(403)
  starting.handOver(apiOf().answer)
  expect(await (await call('/healthz')).json()).toEqual({ status: 'ok' })
})

test('Requests that arrive while the store is loading are executed afterwards in order, unless the client has disconnected', async () => {
  const { arrived, send, starting } = await loading()
  const { answer, store } = apiOf()
  const left = await send(put('gone', 1), put('gone', 2))
  left.destroy()
  await once(arrived[0].outgoing, 'close')
  await send(put('a', 1), put('a', 2))
  starting.handOver(answer)
  await once(arrived[3].outgoing, 'finish')
  expect([store.get('gone'), Buffer.from(store.get('a').value).toString()]).toEqual([
    undefined,
    '2',
  ])
})

test('Only a limited number of requests may wait for the store to load, and health checks still work at that limit', async () => {
  const { call, send } = await loading()
  await send(...Array.from({ length: httpLimits.heldAtStart }, () => put('a', 1)))
  expect([(await call('/v1/self')).status, (await call('/healthz')).status]).toEqual([503, 200])
})
