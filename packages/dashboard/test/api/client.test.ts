import { describe, expect, it, vi } from 'vitest'
import { Client } from '../../src/api/client.ts'

/** Makes one call, during which the user signs in with `nextToken`. */
async function call(init: ResponseInit, nextToken = 'first') {
  let token = 'first'
  const reports = { onAccess: vi.fn(), onUnauthorized: vi.fn() }
  const fetch = async () => {
    token = nextToken
    return new Response('', init)
  }
  const client = new Client({ base: 'http://agent/', fetch, token: () => token, ...reports })
  await client.call('v1/self').catch(() => undefined)
  return { access: reports.onAccess.mock.calls, refusals: reports.onUnauthorized.mock.calls.length }
}

const read = { headers: { 'hearsay-access': 'read' } }

describe('Client', () => {
  it.each([
    ['reports a read token', read, 'first', [[true]], 0],
    ['reports a token that may write', {}, 'first', [[false]], 0],
    ['reports a rejected token', { status: 401 }, 'first', [], 1],
    ["learns nothing about the token from a proxy's error", { status: 502 }, 'first', [], 0],
    ['ignores the access of an earlier token', read, 'second', [], 0],
    ['ignores the rejection of an earlier token', { status: 401 }, 'second', [], 0],
  ])('%s', async (_, init, nextToken, access, refusals) => {
    expect(await call(init, nextToken)).toEqual({ access, refusals })
  })
})
