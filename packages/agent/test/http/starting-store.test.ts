// @module-tag slow
import { openNativeStore } from '@hearsay/kv'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { checkDecidable } from '../../src/daemon/http/routes/first-copy-gate.ts'
import { apiOf } from '../fakes/api.ts'
import { memberOf } from '../fakes/fake-memberlist.ts'

const ifAbsent = { body: 'default', headers: { 'if-none-match': '*' } }
const until = (condition) => vi.waitUntil(condition, { interval: 2, timeout: 20_000 })

/** An agent with a real store. Its monotonic clock moves only in `elapse`. */
async function starting({ isJoining = false, maxBytes = 2 ** 26 } = {}) {
  const now = vi.spyOn(performance, 'now').mockReturnValue(1_000)
  onTestFinished(() => now.mockRestore())
  const stores = new Map()
  const network = { delivers: () => true }
  async function open(name) {
    const store = await openNativeStore({ maxBytes })
    onTestFinished(() => store.close())
    stores.set(name, store)
    store.driver.start(name, async (to, bytes) => {
      await new Promise(setImmediate)
      if (network.delivers(name)) stores.get(to).driver.heard(name, bytes)
    })
    return store
  }
  const api = apiOf({ store: await open('self') })
  const { readiness } = api.agent
  const copy = readiness.firstCopy
  const wait = vi.spyOn(copy, 'wait')
  readiness.isJoining = isJoining
  copy.begin(0, 6_000)
  return {
    ...api,
    copy,
    network,
    open,
    meet(name) {
      stores.get(name).driver.present('self')
      api.store.driver.present(name)
    },
    elapse(ms) {
      for (let left = ms; left > 0; left -= 100) {
        now.mockReturnValue(performance.now() + 100)
        copy.update()
      }
    },
    /** Sends a request, and resolves once the agent delays it. */
    async delayed(...request) {
      const answer = api.call(...request)
      await until(() => wait.mock.calls.length > 0)
      return { answer }
    },
  }
}

describe('While a running cluster may still find it, an empty agent', () => {
  test('is ready, and serves plain requests and conditions on keys that it has', async () => {
    const { agent, call } = await starting()
    expect(agent.readiness.reasons).toEqual([])
    expect((await call('GET', '/v1/kv/a')).status).toBe(404)
    expect((await call('PUT', '/v1/kv/a?ttl=1m', { body: 'x' })).status).toBe(200)
    expect((await call('PUT', '/v1/kv/a', ifAbsent)).status).toBe(412)
    expect((await call('DELETE', '/v1/kv/a')).status).toBe(200)
  })

  test('checks a condition at once on a key that it has, if the query names that key', async () => {
    const { call, copy, store } = await starting()
    const { version } = await store.put('a/b', 'one')
    copy.wait.mockRejectedValue(new Error('The request was delayed.'))
    const ifMatch = { headers: { 'if-match': `"${version}"` } }
    expect((await call('PUT', '/v1/kv/?key=a%2Fb', { ...ifMatch, body: 'two' })).status).toBe(200)
    expect((await call('DELETE', '/v1/kv/?key=a%2Fb', ifMatch)).status).toBe(412)
  })

  test('refuses a condition on a key that was deleted after the request was let through', async () => {
    const { agent, store } = await starting()
    await store.put('a', 'one')
    await store.delete('a')
    expect(() => checkDecidable(agent, 'a')).toThrow('has not copied all keys')
  })

  test('checks a put-if-absent against the keys of a member that calls after 5 s', async () => {
    const { copy, delayed, elapse, meet, open, store } = await starting()
    await (await open('b')).put('a', 'chosen')
    const { answer } = await delayed('PUT', '/v1/kv/a', ifAbsent)
    elapse(5_000)
    expect(copy.holds('absence')).toBe(true)
    meet('b')
    await until(() => store.stats().peersAhead === 0)
    elapse(1_000)
    expect((await answer).status).toBe(412)
  })

  test.each([
    ['DELETE', '/v1/kv/a', {}, 200, false],
    ['GET', '/del?key=a', {}, 200, false],
    ['PUT', '/v1/kv/own', ifAbsent, 412, true],
  ])(
    'makes %s %s wait if a member that seemed empty was heard after the last poll',
    async (method, path, init, status, isKept) => {
      const { copy, delayed, elapse, network, open, store } = await starting()
      const peer = await open('b')
      await Promise.all([peer.put('a', 'chosen'), store.put('own', 'first')])
      store.driver.present('b', { isMapEmpty: true })
      elapse(1_000)
      clearTimeout(copy.timer)
      network.delivers = (from) => from === 'b' && store.stats().peersAhead === 0
      peer.driver.present('self')
      await until(() => store.stats().peersAhead === 1)
      const { answer } = await delayed(method, path, init)
      network.delivers = () => true
      elapse(2_000)
      expect((await answer).status).toBe(status)
      expect(store.get('a') !== undefined).toBe(isKept)
    },
  )

  test.each([
    ['PUT', '/v1/kv/a', ifAbsent],
    ['PUT', '/v1/kv/?key=a', ifAbsent],
    ['GET', '/v1/export', {}],
    ['GET', '/v1/sync', {}],
  ])('answers %s %s after 6 s if no member calls', async (...request) => {
    const { delayed, elapse } = await starting()
    const { answer } = await delayed(...request)
    elapse(6_000)
    expect((await answer).status).toBe(200)
    expect((await answer).headers.get('hearsay-incomplete')).toBeNull()
  })
})

describe('An agent whose only source went away during the copy', () => {
  async function interrupted(uptimeMs = 0) {
    const api = await starting()
    api.elapse(uptimeMs)
    const source = await api.open('b')
    for (let key = 0; key < 60; key++) await source.put(`${key}`, new Uint8Array(50_000))
    api.network.delivers = () => api.store.stats().keys === 0
    api.meet('b')
    await until(() => api.store.stats().keys > 0)
    api.store.driver.absent('b')
    api.elapse(20_000)
    return api
  }

  test('marks reads and exports as incomplete, and refuses a put-if-absent', async () => {
    const { call } = await interrupted()
    expect((await call('GET', '/v1/kv/a')).headers.get('hearsay-incomplete')).toBe('true')
    expect(await (await call('GET', '/v1/export?prefix=a')).text()).toContain('hearsay forget b')
    expect((await call('PUT', '/v1/kv/a', ifAbsent)).status).toBe(503)
  })

  test.each([
    ['GET', '/v1/kv/a'],
    ['GET', '/v1/kv'],
    ['DELETE', '/v1/kv/a'],
  ])('refuses %s %s, and names the way out', async (...request) => {
    const answer = await (await interrupted()).call(...request)
    expect(answer.status).toBe(503)
    expect((await answer.json()).hint).toContain('hearsay forget b')
  })

  test('keeps waiting if an operator forgets an unknown name', async () => {
    const { call, copy } = await interrupted()
    expect((await call('DELETE', '/v1/members/c')).status).toBe(404)
    expect(copy.lostSources).toEqual(['b'])
  })

  test('warns once', async () => {
    const { stderr } = await interrupted()
    expect(stderr.text.match(/b went away before/g)).toHaveLength(1)
  })

  test('reports the interruption to doctor', async () => {
    const { verdicts } = await (await interrupted()).agent.diagnosis.view()
    expect(verdicts).toMatchObject([{ subject: 'kv-copy-interrupted' }])
  })

  test('makes the members that copy from it wait for that source too', async () => {
    expect((await interrupted()).store.driver.replica.sources.awaited()).toEqual(['b'])
  })

  test('is complete once the source has returned', async () => {
    const { copy, elapse, meet, network, store } = await interrupted()
    network.delivers = () => true
    meet('b')
    await until(() => store.stats().peersAhead === 0)
    elapse(100)
    expect(copy.isIncomplete).toBe(false)
  })

  test('makes no member wait if its own start was over by then', async () => {
    expect((await interrupted(11_000)).store.driver.replica.sources.awaited()).toEqual([])
  })

  test.each([
    ['is gone', []],
    ['runs again', [memberOf('b')]],
  ])('takes a put-if-absent after an operator forgets the source, which %s', async (_, more) => {
    const { call, elapse, list } = await interrupted()
    list.allMembers = [list.local, ...more]
    expect((await call('DELETE', '/v1/members/b')).status).toBe(200)
    elapse(6_000)
    expect((await call('PUT', '/v1/kv/a', ifAbsent)).status).toBe(200)
  })
})

describe('At a joining agent, a write with a time to live', () => {
  const write = ['PUT', '/v1/kv/a?ttl=10m', { body: 'x' }]

  test('waits for two clocks that outvote a slow one', async () => {
    const { copy, delayed, meet, network, open, store } = await starting({ isJoining: true })
    store.driver.instant = () => ({ now: performance.now(), wallMs: Date.now() - 3_600_000 })
    const { answer } = await delayed(...write)
    await Promise.all(['b', 'c'].map(open))
    network.delivers = (from) => from !== 'c'
    for (const name of ['b', 'c']) meet(name)
    await until(() => store.stats().clockErrorMs !== 0)
    copy.update()
    expect(copy.holds('expiry')).toBe(true)
    network.delivers = () => true
    await answer
    expect(store.get('a').expiresAt).toBeGreaterThan(Date.now())
  })

  test('is accepted after 10 s if no peer answers', async () => {
    const { delayed, elapse } = await starting({ isJoining: true })
    const { answer } = await delayed(...write)
    elapse(10_000)
    expect((await answer).status).toBe(200)
  })
})

describe('The delete of a key that the agent lacks', () => {
  async function flooded() {
    const api = await starting({ maxBytes: 65_536 })
    for (let key = 0; key < 50; key++) await api.store.delete(`${key}`)
    return api
  }

  describe.each([
    ['DELETE', '/v1/kv/a', 404],
    ['GET', '/del?key=a', 200],
  ])('by %s %s', (method, path, status) => {
    test.each([
      ['is not marked if it is recorded', starting, null],
      ['is marked if it is ignored', flooded, 'true'],
    ])('%s', async (_, start, header) => {
      const answer = await (await start()).call(method, path)
      expect(answer.status).toBe(status)
      expect(answer.headers.get('hearsay-delete-ignored')).toBe(header)
    })
  })

  test('fails with 507 if it asks for confirmations and cannot be recorded', async () => {
    expect((await (await flooded()).call('DELETE', '/v1/kv/a?acks=1')).status).toBe(507)
  })
})
