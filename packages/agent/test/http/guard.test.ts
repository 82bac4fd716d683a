import { describe, expect, test } from 'vitest'
import { apiOf } from '../fakes/api.ts'

const statusOf = async (
  api: ReturnType<typeof apiOf>,
  method: string,
  path: string,
  headers: Record<string, string>,
) => {
  const response = await api.call(method, path, {
    headers,
    ...(method === 'POST' && { body: 'x' }),
  })
  return response.status
}

describe('An agent without a token', () => {
  test.each([
    '127.0.0.1:4001',
    'localhost:4001',
    'LOCALHOST',
    '[::1]:4001',
    '127.0.0.1:9',
    '10.0.0.1',
    'node-1:4001',
    'node-1.local',
    'hearsay.default.svc.cluster.local:4001',
  ])('accepts the Host header %s', async (host) => {
    expect(await statusOf(apiOf(), 'POST', '/v1/broadcast', { host })).toBe(202)
  })

  test.each([
    'evil.example',
    'localhost.evil.example:4001',
    '127.0.0.1.evil.example',
    '',
    'a@127.0.0.1',
    'local.example',
  ])(
    'refuses the Host header "%s" even for reads, to prevent DNS rebinding',
    { tags: 'slow' },
    async (host) => {
      const api = apiOf()
      expect(await statusOf(api, 'POST', '/v1/broadcast', { host })).toBe(403)
      expect(await statusOf(api, 'GET', '/v1/members', { host })).toBe(403)
      expect(await statusOf(api, 'GET', '/healthz', { host })).toBe(403)
      expect(api.list.asked).toEqual([])
    },
  )
})

describe('A web page', () => {
  test.each([
    { origin: 'https://evil.example' },
    { origin: 'null' },
    { origin: 'http://127.0.0.1:8080' },
    { origin: 'https://127.0.0.1' },
    { 'sec-fetch-site': 'cross-site' },
    { 'sec-fetch-site': 'same-site' },
  ])(
    'cannot write if it comes from another origin: %j',
    async (headers: Record<string, string>) => {
      const api = apiOf()
      const refused = await api.call('POST', '/v1/broadcast', { headers })
      expect(refused.status).toBe(403)
      const named =
        headers['origin']?.startsWith('http') === true ? headers['origin'] : 'another site'
      expect(((await refused.json()) as { detail: string }).detail).toContain(
        `A page of ${named} may`,
      )
      expect(api.list.asked).toEqual([])
    },
  )

  test.each([
    { origin: 'http://127.0.0.1:4001' },
    { origin: 'http://127.0.0.1:4001', 'sec-fetch-site': 'same-origin' },
    { 'sec-fetch-site': 'none' },
  ])(
    "can write if it comes from the agent's own origin: %j",
    async (headers: Record<string, string>) => {
      expect(await statusOf(apiOf(), 'POST', '/v1/broadcast', headers)).toBe(202)
    },
  )

  test('gets no CORS header that would let it read a response', async () => {
    const response = await apiOf().call('GET', '/v1/members')
    expect(response.headers.get('access-control-allow-origin')).toBeNull()
    const preflight = await apiOf().call('OPTIONS', '/v1/broadcast', {
      headers: { origin: 'https://evil.example', 'access-control-request-method': 'POST' },
    })
    expect(preflight.status).toBe(403)
    expect(preflight.headers.get('access-control-allow-origin')).toBeNull()
  })
})

describe('An agent with a token', () => {
  const api = () => apiOf({ token: 'sesame' })

  test('refuses requests with a missing or wrong token', { tags: 'slow' }, async () => {
    for (const authorization of [
      '',
      'Bearer',
      'Bearer sesam',
      'Bearer sesamee',
      'Basic sesame',
      'sesame',
    ]) {
      expect(await statusOf(api(), 'GET', '/v1/members', { authorization })).toBe(401)
    }
    const response = await api().call('GET', '/v1/members')
    expect(response.headers.get('www-authenticate')).toBe('Bearer realm="hearsay"')
    expect(await response.text()).not.toContain('sesame')
  })

  test('accepts the right token with any Host header', async () => {
    const headers = { authorization: 'Bearer sesame', host: 'ops.example.net' }
    expect(await statusOf(api(), 'GET', '/v1/members', headers)).toBe(200)
  })

  test('requires the token for everything except the health checks, /openapi.json and the home page', {
    tags: 'slow',
  }, async () => {
    for (const path of ['/healthz', '/readyz', '/openapi.json', '/']) {
      expect(await statusOf(api(), 'GET', path, {})).toBe(200)
    }
    for (const path of [
      '/v1/self',
      '/metrics',
      '/v1/config',
      '/v1/keys',
      '/v1/events',
      '/v1/nothing',
    ]) {
      expect(await statusOf(api(), 'GET', path, {})).toBe(401)
    }
  })
})
