import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { historySchema, spreadSchema } from '../../src/contract/live-schemas.ts'
import { apiOf } from '../fakes/api.ts'

const json = async (response: Response): Promise<unknown> => response.json()

describe('GET /v1/history', () => {
  test('returns all rows, or only those after ?since', async () => {
    const { call, history } = apiOf()
    // Stops the timer, which would add rows on a slow machine.
    history[Symbol.dispose]()
    history.sample()
    const { columns } = historySchema.parse(await json(await call('GET', '/v1/history')))
    expect(columns.time).toHaveLength(1)
    const newer = await call('GET', `/v1/history?since=${columns.time[0]}`)
    expect(historySchema.parse(await json(newer)).columns.time).not.toContain(columns.time[0])
  })

  test.each(['yesterday', '-1', 'NaN'])('refuses the invalid time "%s"', async (since) => {
    const response = await apiOf().call('GET', `/v1/history?since=${since}`)
    expect(response.status).toBe(400)
    expect(await json(response)).toMatchObject({ code: 'ERR_QUERY' })
  })
})

describe('GET /v1/spread', () => {
  test('lists the members that have received a traced write', async () => {
    const { call, store } = apiOf()
    const members = [{ name: 'b', afterMs: 3 }]
    store.spread = () => ({ version: 'v1', key: 'k', startedAt: 0, expected: 1, members })
    const spread = spreadSchema.parse(await json(await call('GET', '/v1/spread?version=v1')))
    expect(spread).toMatchObject({ version: 'v1', key: 'k', members, missing: [] })
  })

  test('answers 404 for a write that this agent did not trace', async () => {
    const response = await apiOf().call('GET', '/v1/spread?version=v1')
    expect(response.status).toBe(404)
    expect(await json(response)).toMatchObject({
      code: 'ERR_UNKNOWN_VERSION',
      hint: expect.stringContaining('?trace') as string,
    })
    expect((await apiOf().call('GET', '/v1/spread')).status).toBe(400)
  })
})

describe('GET /', () => {
  test('serves the dashboard page without a token, although the API behind it requires one', async () => {
    const page = mkdtempSync(join(tmpdir(), 'hearsay-page-'))
    writeFileSync(join(page, 'index.html'), 'the page')
    const { call } = apiOf({ page, token: 'sesame' })
    rmSync(page, { recursive: true })
    const response = await call('GET', '/')
    expect(await response.text()).toBe('the page')
    expect(response.headers.get('content-security-policy')).toContain("default-src 'self'")
    expect(response.headers.get('x-content-type-options')).toBe('nosniff')
    expect((await call('HEAD', '/')).headers.get('etag')).toBe(response.headers.get('etag'))
    for (const path of ['/v1/history', '/v1/spread?version=v']) {
      expect((await call('GET', path)).status).toBe(401)
    }
  })

  test('explains how to build the dashboard if it is missing', async () => {
    const response = await apiOf().call('GET', '/')
    const text = await response.text()
    expect(response.headers.get('content-type')).toContain('text/html')
    expect(text).toContain('npm run build')
    expect(text).toContain('GET /v1/history')
  })

  test.each(['/assets/gone.js', '/assets/../../package.json', '/assets/%2e%2e/x'])(
    'serves no file outside the dashboard: %s',
    async (path) => {
      const response = await apiOf().call('GET', path)
      expect(response.status).toBe(404)
    },
  )
})
