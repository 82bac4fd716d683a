import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openNativeStore } from '@hearsay/kv'
import { MemberFollower } from '@hearsay/kv/internal'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { temporaryDirectory } from '../../../kv/test/storage/contents.ts'
import { DataDirectory } from '../../src/daemon/disk/data-directory.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { listening } from './listening.ts'

ignoreStalls()

const speaks = { map: true, answersConditions: true, links: { port: 8_946 } }
const peer = (name, state = 'alive') => memberOf(name, { state, speaks, host: name })

/** An agent with one key, whose peers b and c have fallen silent. Capitals only have maps. */
async function survivor({ data, peers = 'bc', failed = peers, crashed = '' } = {}) {
  const store = await openNativeStore()
  onTestFinished(() => store.close())
  await store.put('config/a', 'old')
  const listed = (name, state) => (name < 'a' ? memberOf(name, { state }) : peer(name, state))
  const list = new FakeMemberlist([...peers].map((name) => listed(name, 'alive')))
  const follower = new MemberFollower(list, store.driver.touch, '')
  list.on('event', (event) => follower.onEvent(event))
  data?.saveMembers(list.members)
  const api = await listening({ store, list, data })
  const fail = (name) => {
    const member = listed(name, 'failed')
    list.allMembers = [...list.allMembers.filter((each) => each.name !== name), member]
    if (crashed.includes(name)) for (const listener of list.internal.crashListeners) listener(name)
    list.tell({ type: 'fail', member, from: 'self' })
  }
  for (const name of failed) fail(name)
  const file = join(temporaryDirectory(), 'file.json')
  writeFileSync(file, '{"a": "new"}')
  const refusal = async (...words) => {
    const { failure } = await api.ask(words.map((word) => (word === 'FILE' ? file : word)))
    return failure && `${failure.message} ${failure.hint}`
  }
  return { ...api, fail, file, refusal }
}

describe.each([
  [['kv', 'export', 'FILE']],
  [['kv', 'apply', 'FILE', '--prefix', 'config/']],
  [['kv', 'put', 'config/b', 'new', '--if-absent']],
])('At an agent that is cut off, the command %j', (words) => {
  test('fails, and names the ways out', async () => {
    const { refusal } = await survivor()
    expect(await refusal(...words)).toMatch(/out of touch.*`hearsay forget b c`/)
  })

  test('changes nothing', async () => {
    const { file, refusal, store } = await survivor()
    await refusal(...words)
    expect([store.stats().writes, readFileSync(file, 'utf8')]).toEqual([1, '{"a": "new"}'])
  })

  test('fails with --ready-when-cut-off too', async () => {
    const { agent, refusal } = await survivor()
    agent.readiness.readyWhenCutOff = true
    expect(await refusal(...words)).toContain('out of touch')
  })

  test('fails although a process of the application is still with it', async () => {
    const { refusal } = await survivor({ peers: 'bcX', failed: 'bc' })
    expect(await refusal(...words)).toContain('out of touch')
  })

  test('fails before the verdicts if no store answers', async () => {
    const { agent, refusal } = await survivor({ failed: '' })
    agent.readiness.contact.foundUnheard(true)
    expect(await refusal(...words)).toContain('cut off')
  })

  test('works if only processes of the application have failed', async () => {
    const { agent, refusal } = await survivor({ peers: 'XY' })
    agent.readiness.contact.foundUnheard(true)
    expect(await refusal(...words)).toBeUndefined()
  })

  test('works if it has seen the others crash', async () => {
    const { refusal } = await survivor({ crashed: 'bc' })
    expect(await refusal(...words)).toBeUndefined()
  })

  test('works after the operator has forgotten the others', async () => {
    const { refusal } = await survivor()
    for (const name of ['b', 'c']) await refusal('forget', name)
    expect(await refusal(...words)).toBeUndefined()
  })
})

describe('An agent that is cut off', () => {
  test.each(['PUT', 'DELETE'])('answers a conditional %s with 503', async (method) => {
    const { call } = await survivor()
    const answer = await call(method, '/v1/kv/config/a', { headers: { 'if-match': '*' } })
    expect([answer.status, answer.headers.get('retry-after')]).toEqual([503, '1'])
  })

  test.each(['GET', 'PUT', 'DELETE'])('still serves a plain %s', async (method) => {
    expect((await (await survivor()).call(method, '/v1/kv/config/a')).status).toBe(200)
  })

  test('drops an outdated verdict before it confirms that a member is forgotten', async () => {
    const { agent, call } = await survivor()
    await agent.diagnosis.view()
    agent.readiness.contact.foundUnheard(true)
    for (const name of ['b', 'c']) await call('DELETE', `/v1/members/${name}`)
    expect(agent.readiness.reportsCutOff).toBe(false)
  })

  test('exports with --allow-incomplete, as the refusal advises', async () => {
    const { refusal } = await survivor()
    expect(await refusal('kv', 'export', 'FILE')).toContain('add --allow-incomplete')
    expect(await refusal('kv', 'export', 'FILE', '--allow-incomplete')).toBeUndefined()
  })

  test.each(['/v1/kv/config/a', '/v1/kv/absent', '/v1/kv'])(
    'marks its answer to %s',
    async (path) => {
      const { call, fail } = await survivor({ failed: 'b' })
      const before = await call('GET', path)
      expect(before.headers.get('hearsay-incomplete')).toBeNull()
      fail('c')
      const after = await call('GET', path)
      expect(after.headers.get('hearsay-incomplete')).toBe('true')
      expect(after.status).toBe(before.status)
    },
  )

  test('ends an open watch, but not one that begins afterwards', async () => {
    const { agent, call, fail, store } = await survivor({ peers: 'bcd', failed: 'b' })
    const open = await call('GET', '/v1/kv?watch')
    fail('c')
    await open.text()
    const later = await call('GET', '/v1/kv?watch')
    fail('d')
    agent.readiness.contact.foundUnheard(true)
    await store.put('config/b', 'new')
    let text = ''
    for await (const part of later.body) {
      text += Buffer.from(part).toString()
      if (text.includes('config/b')) break
    }
    expect(text).toContain('config/b')
  })

  test('reports cut-off although a process of the application is still with it', async () => {
    const { agent } = await survivor({ peers: 'bcX', failed: 'bc' })
    expect(agent.readiness.reportsCutOff).toBe(true)
  })

  test('remembers that it was the last member, so that `hearsay forget` helps after a restart', async () => {
    const data = new DataDirectory(temporaryDirectory())
    await (await survivor({ data })).agent.leave(1, false)
    expect(data.wasLast()).toBe(true)
  })
})

describe('The survivor of two agents', () => {
  test.each([[['kv', 'export', 'FILE']], [['kv', 'apply', 'FILE', '--prefix', 'config/']]])(
    'runs the command %j',
    async (words) => {
      expect(await (await survivor({ peers: 'b' })).refusal(...words)).toBeUndefined()
    },
  )

  test('refuses a conditional write', async () => {
    const { refusal } = await survivor({ peers: 'b' })
    expect(await refusal('kv', 'put', 'new', 'value', '--if-absent')).toContain('hearsay forget b')
  })
})
