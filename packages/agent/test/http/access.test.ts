// @module-tag slow
import { describe, expect, test } from 'vitest'
import { apiOf, description } from '../fakes/api.ts'
import { FakeMemberlist } from '../fakes/fake-memberlist.ts'

const tokens = { token: 'full', readToken: 'read', metricsToken: 'metrics' }
const bearer = (token) => (token === undefined ? {} : { authorization: `Bearer ${token}` })

const routes = Object.entries((await description()).paths).flatMap(([pattern, methods]) =>
  Object.entries(methods).map(([method, { parameters }]) => ({
    call: `${method.toUpperCase()} ${pattern}`,
    method: method.toUpperCase(),
    path: pattern.replaceAll(/\{\w+\}/g, 'a'),
    declared: parameters.map(({ name }) => name),
  })),
)

/** What a route must need. This rule does not read the routes' own declarations. */
function needOf({ call, method }) {
  if (call === 'GET /healthz' || call === 'GET /readyz') return 'nothing'
  if (call === 'GET /metrics') return 'metrics'
  if (call === 'GET /add' || call === 'GET /del') return 'full'
  return method === 'GET' || call === 'POST /v1/members/{name}/ping' ? 'read' : 'full'
}

async function outcome(api, { method, path }, headers) {
  const response = await api.call(method, path, { headers })
  const isProblem = response.headers.get('content-type') === 'application/problem+json'
  const { code, detail } = isProblem ? await response.json() : {}
  if (!isProblem) await response.body?.cancel()
  return { status: response.status, code, detail, access: response.headers.get('hearsay-access') }
}

function expectNoChange(api) {
  expect([api.list.asked, api.store.asked, api.state.leaves]).toEqual([[], [], 0])
}

describe('An agent with three tokens', () => {
  const needs = ['nothing', 'metrics', 'read', 'full']

  test.for(routes)('lets only the right tokens use $call', async (route) => {
    const api = apiOf(tokens)
    for (const token of [undefined, 'wrong', 'metrics', 'read', 'full']) {
      const { status, code, access } = await outcome(api, route, bearer(token))
      expect(access).toBe(token === 'read' ? 'read' : null)
      if (Math.max(0, needs.indexOf(token)) >= needs.indexOf(needOf(route))) {
        expect([401, 403]).not.toContain(status)
        continue
      }
      const refusal = token === 'read' ? [403, 'ERR_READ_ONLY_TOKEN'] : [401, 'ERR_UNAUTHORIZED']
      expect([status, code]).toEqual(refusal)
      expectNoChange(api)
    }
  })

  test('does not let HEAD write with the read token', async () => {
    const api = apiOf(tokens)
    const response = await api.call('HEAD', '/add?key=a', { headers: bearer('read') })
    expect([response.status, response.headers.get('hearsay-access')]).toEqual([405, 'read'])
    expectNoChange(api)
  })

  test('reveals the gossip keys only to the full token', async () => {
    const api = apiOf({ ...tokens, list: new FakeMemberlist([], [new Uint8Array(16)]) })
    const route = { method: 'GET', path: '/v1/keys?reveal' }
    expect(await outcome(api, route, bearer('read'))).toMatchObject({ code: 'ERR_READ_ONLY_TOKEN' })
    expect(await outcome(api, route, bearer('full'))).toMatchObject({ status: 200 })
  })

  test('lets a page of an allowed origin see Hearsay-Access', async () => {
    const origin = 'https://ops.example.net'
    const api = apiOf({ ...tokens, corsOrigins: [origin] })
    const { headers } = await api.call('GET', '/v1/self', {
      headers: { ...bearer('read'), origin },
    })
    expect(headers.get('hearsay-access')).toBe('read')
    expect(headers.get('access-control-expose-headers')).toContain('hearsay-access')
  })
})

test.for(['readToken', 'metricsToken'])(
  'An agent with only a %s refuses requests without a token',
  async (name) => {
    const api = apiOf({ [name]: 'limited' })
    expect((await api.call('PUT', '/v1/kv/a', { body: 'x' })).status).toBe(401)
    expect((await api.call('GET', '/metrics')).status).toBe(401)
    expect((await api.call('GET', '/metrics', { headers: bearer('limited') })).status).toBe(200)
  },
)

describe('A precondition', () => {
  const date = 'Sat, 01 Jan 2000 00:00:00 GMT'

  test.for(routes)('that does not hold stops $call', async (route) => {
    const api = apiOf()
    await api.store.put('a', Buffer.from('old'))
    const conditions = [
      ['If-Match', '"stale"'],
      ['If-Unmodified-Since', date],
      ...(route.method !== 'GET' || needOf(route) === 'full' ? [['If-None-Match', '*']] : []),
    ]
    for (const [name, value] of conditions) {
      const expected = route.declared.includes(name)
        ? { status: 412 }
        : { status: 400, detail: expect.stringContaining(`cannot check ${name}`) }
      expect(await outcome(api, route, { [name]: value })).toMatchObject(expected)
      expect([api.list.asked, api.state.leaves, api.store.get('a').version]).toEqual([[], 0, 'v1'])
    }
  })

  const reads = routes.filter((route) => route.method === 'GET' && needOf(route) !== 'full')
  test.for(reads)('that only validates a cache does not stop $call', async (route) => {
    const api = apiOf()
    const validators = { 'if-none-match': '"stale"', 'if-modified-since': date, 'if-range': date }
    expect(await outcome(api, route, validators)).toEqual(await outcome(api, route, {}))
  })

  test.for([
    ['"v1"', 200],
    ['"stale"', 412],
  ])('If-Match: %s gives a watch the status %i', async ([tag, status]) => {
    const api = apiOf()
    await api.call('PUT', '/v1/kv/a', { body: 'old' })
    const watch = { method: 'GET', path: '/v1/kv/a?watch' }
    expect(await outcome(api, watch, { 'if-match': tag })).toMatchObject({ status })
  })

  test('If-Match overrides If-Unmodified-Since', async () => {
    const api = apiOf()
    await api.call('PUT', '/v1/kv/a', { body: 'old' })
    const headers = { 'if-match': '"v1"', 'if-unmodified-since': date }
    expect((await api.call('PUT', '/v1/kv/a', { headers, body: 'new' })).status).toBe(200)
  })
})
