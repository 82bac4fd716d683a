import { expect, onTestFinished, test, vi } from 'vitest'
import { keyId, keyText } from '../../src/configuration/key.ts'
import { rateLimited } from '../../src/daemon/logging/rate-limited.ts'
import { openKeys } from '../../src/daemon/network/keys.ts'
import { apiOf } from '../fakes/api.ts'

const bearer = (token) => ({ headers: { authorization: `Bearer ${token}` } })

test('during a flood of requests with wrong tokens, the security log records only ten of them, but still records a request that reveals the gossip keys', async () => {
  const { call, stderr } = apiOf({ token: 'hunter2' })
  for (let times = 0; times < 15; times++) await call('GET', '/v1/keys?reveal', bearer('hunter3'))
  await call('GET', '/v1/keys?reveal', bearer('hunter2'))
  expect(stderr.text.match(/127\.0\.0\.1 .* wrong token/g)).toHaveLength(10)
  expect(stderr.text.match(/revealed to 127\.0\.0\.1/g)).toHaveLength(1)
  expect(stderr.text).not.toContain('hunter')
})

test('the security log records neither a request that lists only key ids nor a request without a token', async () => {
  const { call, stderr } = apiOf({ token: 'hunter2' })
  const before = stderr.text
  expect((await call('GET', '/v1/keys', bearer('hunter2'))).status).toBe(200)
  expect((await call('GET', '/v1/keys')).status).toBe(401)
  expect(stderr.text).toBe(before)
})

test('each change of the keyring is logged once, with ids in place of keys', () => {
  const [old, next] = [1, 2].map((byte) => Buffer.alloc(16, byte))
  const lines = []
  const keys = openKeys({ key: [old] }, { info: (text) => lines.push(text) })
  for (const isPrimary of [false, false, true]) keys.add(keyText(next), isPrimary)
  keys.remove(keyId(old))
  const [a, b] = [old, next].map(keyId)
  expect(lines).toEqual([
    `The keyring changed from [${a}] to [${a}, ${b}]. The first key encrypts.`,
    `The keyring changed from [${a}, ${b}] to [${b}, ${a}]. The first key encrypts.`,
    `The keyring changed from [${b}, ${a}] to [${b}]. The first key encrypts.`,
  ])
})

test('the security log reports the number of suppressed lines at the end of each minute, and then resumes logging', () => {
  vi.useFakeTimers()
  onTestFinished(() => vi.useRealTimers())
  const lines = []
  const write = rateLimited((text) => lines.push(text))
  for (let index = 1; index <= 1_000; index++) write(`${index}.`)
  vi.advanceTimersByTime(60_000)
  write('Later.')
  vi.advanceTimersByTime(60_000)
  expect(lines.slice(9)).toEqual([
    '10.',
    '1000. (The last of 990 more such lines in one minute.)',
    'Later.',
  ])
})
