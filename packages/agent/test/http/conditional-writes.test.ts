// @module-tag slow
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { openNativeStore } from '@hearsay/kv'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { HttpServer } from '../../src/daemon/http/server/server.ts'
import { apiOf } from '../fakes/api.ts'

/** The second byte of a message is its type. */
const [PROPOSE, OPINION, FETCH] = [9, 10, 3]

/** An agent and a peer with real stores. Only the questions about conditions get through. */
async function agentWithPeer(maxBytes = 2 ** 26) {
  const stores = { self: await openNativeStore({ maxBytes }), peer: await openNativeStore() }
  const network = { delivers: (type) => [PROPOSE, OPINION, FETCH].includes(type) }
  for (const [name, store] of Object.entries(stores)) {
    onTestFinished(() => store.close())
    store.driver.start(name, async (to, bytes) => {
      await new Promise(setImmediate)
      if (network.delivers(bytes[1])) stores[to].driver.heard(name, bytes)
    })
  }
  const api = apiOf({ store: stores.self })
  stores.peer.driver.present('self', { answersConditions: true })
  stores.self.driver.present('peer', { answersConditions: true })
  await stores.self.put('linked', '', { ifAbsent: true, timeoutMs: 30_000, acks: 0 })
  const write = (method, headers, timeout = '30s') =>
    api.call(method, `/v1/kv/a?acks=0&timeout=${timeout}`, {
      headers,
      ...(method === 'PUT' && { body: 'mine' }),
    })
  return { ...api, network, peer: stores.peer, write }
}

describe('A conditional request for a key that only a peer has', () => {
  test.for([
    ['PUT', 'its version', 200],
    ['PUT', '*', 200],
    ['PUT', '"other", its version', 200],
    ['PUT', '"other"', 412],
    ['DELETE', 'its version', 200],
    ['DELETE', '"other"', 412],
  ])('%s with If-Match: %s gets %i', async ([method, tags, status]) => {
    const { peer, write } = await agentWithPeer()
    const { version } = await peer.put('a', 'theirs')
    const headers = { 'if-match': tags.replace('its version', `"${version}"`) }
    expect((await write(method, headers)).status).toBe(status)
  })

  test('gets 412 with If-None-Match: *, and the next read has the value', async () => {
    const { call, peer, write } = await agentWithPeer()
    await peer.put('a', 'theirs')
    expect((await write('PUT', { 'if-none-match': '*' })).status).toBe(412)
    expect(await (await call('GET', '/v1/kv/a')).text()).toBe('theirs')
  })

  test('gets 507 if the value does not fit', async () => {
    const { peer, write } = await agentWithPeer(65_536)
    await peer.put('a', 'x'.repeat(80_000))
    expect((await write('PUT', { 'if-match': '*' })).status).toBe(507)
  })
})

describe('A conditional request', () => {
  test('gets 503 with Retry-After and the name of a peer that does not answer', async () => {
    const { network, write } = await agentWithPeer()
    network.delivers = () => false
    const answer = await write('PUT', { 'if-none-match': '*' }, '20ms')
    expect(answer.status).toBe(503)
    expect(answer.headers.get('retry-after')).toBe('1')
    expect(await answer.json()).toMatchObject({ code: 'ERR_KV_TIMEOUT', awaited: ['peer'] })
  })

  test('gets 404 if it deletes a key that must be absent, and that a peer has deleted', async () => {
    const { peer, store, write } = await agentWithPeer()
    await store.put('a', 'old')
    await peer.delete('a', { ifVersion: store.get('a').version, timeoutMs: 30_000, acks: 0 })
    expect((await write('DELETE', { 'if-none-match': '*' })).status).toBe(404)
  })

  test('takes effect before the next request on its connection', async () => {
    const { answer } = await agentWithPeer()
    await using server = await HttpServer.listen({ host: '127.0.0.1', port: 0 }, answer)
    const head = (method, more) =>
      `${method} /v1/kv/a${method === 'PUT' ? '?acks=0' : ''} HTTP/1.1\r\nHost: 127.0.0.1\r\n${more}\r\n\r\n`
    const socket = connect(server.bound.port, '127.0.0.1')
    socket.write(
      `${head('PUT', 'If-None-Match: *\r\nContent-Length: 4')}mine${head('GET', 'Connection: close')}`,
    )
    expect(await text(socket)).toMatch(/mine$/)
  })

  test('is refused if the agent is cut off by the time that it stops waiting', async () => {
    const { agent, network, store, write } = await agentWithPeer()
    const asked = vi.fn()
    network.delivers = (type) => type === PROPOSE && asked()
    const answer = write('PUT', { 'if-none-match': '*' })
    await vi.waitUntil(() => asked.mock.calls.length > 0, { interval: 2, timeout: 20_000 })
    vi.spyOn(agent.readiness, 'reportsCutOff', 'get').mockReturnValue(true)
    store.driver.absent('peer')
    expect((await answer).status).toBe(503)
  })
})
