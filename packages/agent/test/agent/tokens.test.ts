// @module-tag slow
import { randomBytes } from 'node:crypto'
import { expect, test } from 'vitest'
import { run } from '../commands/run.ts'
import { fakeProcessIo } from '../fakes/fake-process-io.ts'
import { started } from './started.ts'

const check = (environment, ...flags) =>
  run(['agent', '--check', ...flags], fakeProcessIo({ environment }))
const key = randomBytes(32).toString('base64')

test.for([
  ['HEARSAY_READ_TOKEN', 'HEARSAY_TOKEN'],
  ['HEARSAY_METRICS_TOKEN', 'HEARSAY_TOKEN'],
  ['HEARSAY_METRICS_TOKEN', 'HEARSAY_READ_TOKEN'],
  ['HEARSAY_METRICS_TOKEN', 'HEARSAY_KEY'],
])('An agent refuses to start if %s equals %s', async ([limited, stronger]) => {
  const { exitCode, failure } = await check({ [limited]: key, [stronger]: key })
  expect(exitCode).toBe(2)
  expect(failure.message).toContain(`${limited} has the same value as ${stronger}`)
})

test('An agent refuses the metrics token of the example Kubernetes secret', async () => {
  const { failure } = await check({ HEARSAY_METRICS_TOKEN: 'replace-with-a-secret-text-too' })
  expect(failure.message).toContain('placeholder')
})

test('An agent with only a read token may listen beyond loopback, and warns that nobody can write', async () => {
  const { exitCode, stderr } = await check({ HEARSAY_READ_TOKEN: 'r' }, '--http', '0.0.0.0')
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining('can only read')])
  expect((await check({ HEARSAY_READ_TOKEN: 'r', HEARSAY_TOKEN: 'f' })).stderr).toBe('')
})

test('No response to the read token contains a gossip key or a token', async () => {
  const [full, read, metrics, added] = Array.from({ length: 4 }, () => randomBytes(16))
  const environment = {
    HEARSAY_KEY: key,
    HEARSAY_TOKEN: full.toString('hex'),
    HEARSAY_READ_TOKEN: read.toString('hex'),
    HEARSAY_METRICS_TOKEN: metrics.toString('hex'),
  }
  const peer = await started(['--in-memory'], environment)
  const { http, get, reaches } = await started(['--in-memory', '--join', peer.gossip], environment)
  await reaches({ status: 'ready' })
  const call = (token, path, init) =>
    fetch(`http://${http}${path}`, {
      headers: { authorization: `Bearer ${token.toString('hex')}` },
      ...init,
    })
  const events = await call(read, '/v1/events')
  const body = JSON.stringify({ key: added.toString('base64') })
  expect((await call(full, '/v1/keys', { method: 'POST', body })).status).toBe(200)

  const { paths } = await get('/openapi.json')
  const readable = Object.keys(paths).filter((path) => paths[path].get && !path.includes('{'))
  const more = ['/v1/keys?members', '/v1/keys?reveal', '/v1/keys?members&reveal']
  const responses = [...readable.filter((path) => path !== '/v1/events'), ...more].map(
    async (path) => await (await call(read, path)).text(),
  )
  const texts = await Promise.all(responses)
  await call(full, '/v1/leave', { method: 'POST' })
  const seen = [...texts, await events.text()].join()
  for (const sign of ['"metrics-token"', '"verdicts"', '"event":"left"'])
    expect(seen).toContain(sign)
  for (const secret of [Buffer.from(key, 'base64'), full, read, metrics, added]) {
    for (const encoding of ['hex', 'base64', 'base64url']) {
      expect(seen).not.toContain(secret.toString(encoding))
    }
  }
})
