import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MemberlistError } from '@hearsay/memberlist'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { encodeMessage } from '../../../serf/src/wire/messages.ts'
import { encodeKeyResponse } from '../../../serf/src/wire/payloads.ts'
import type { AgentEvent } from '../../src/contract/schemas.ts'
import { Agent } from '../../src/daemon/agent.ts'
import { DataDirectory } from '../../src/daemon/disk/data-directory.ts'
import { EventLog } from '../../src/daemon/events/event-log.ts'
import { createLog } from '../../src/daemon/logging/log.ts'
import { Keys } from '../../src/daemon/network/keys.ts'
import { plain } from '../../src/output/color.ts'
import { FakeCluster } from '../fakes/fake-cluster.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { FakeSink } from '../fakes/fake-process-io.ts'
import { FakeStore } from '../fakes/fake-store.ts'

function agentOf(list = new FakeMemberlist(), data?: DataDirectory) {
  const stderr = new FakeSink()
  const log = createLog(stderr, { logLevel: 'info', logFormat: 'text' }, plain)
  const events = new EventLog()
  const keys = new Keys(undefined, () => {})
  const cluster = new FakeCluster()
  const store = new FakeStore()
  let leaveAsked = 0
  const onLeaveAsked = () => {
    leaveAsked++
  }
  const agent = new Agent({
    list,
    store,
    events,
    keys,
    log,
    data,
    cluster,
    node: cluster.node,
    peers: cluster.peers,
    forgetFailedMs: Number.POSITIVE_INFINITY,
    narratesEvents: true,
    onLeaveAsked,
  })
  onTestFinished(() => agent[Symbol.dispose]())
  const told = () => events.after('0').events.map(({ json }) => JSON.parse(json) as AgentEvent)
  return { agent, list, stderr, store, told, leaves: () => leaveAsked }
}

describe('An agent', () => {
  test('emits an update event only when a user-visible field of a member has changed', () => {
    const { agent, list, told } = agentOf()
    agent.announceReady('127.0.0.1:7946', '127.0.0.1:4001')
    const previous = memberOf('b')
    const links = { port: 8_946, lowest: 1, highest: 1, isStuck: true }
    const stuck = memberOf('b', { speaks: { map: true, links } })
    list.tell({ type: 'update', previous, member: stuck })
    list.tell({ type: 'update', previous: stuck, member: memberOf('b', { port: 9 }) })
    expect(told().map(({ event }) => event)).toEqual(['ready', 'update'])
  })

  test('holds back all other events until it has emitted the ready event', () => {
    const { agent, list, told } = agentOf()
    list.tell({ type: 'join', member: memberOf('b') })
    expect(told()).toEqual([])
    agent.announceReady('127.0.0.1:7946', '127.0.0.1:4001')
    list.tell({ type: 'leave', member: memberOf('b', { state: 'left' }) })
    expect(told().map(({ event }) => event)).toEqual(['ready', 'join', 'leave'])
    expect(told()[0]).toMatchObject({
      name: 'self',
      gossip: '127.0.0.1:7946',
      http: '127.0.0.1:4001',
    })
  })

  test('reports the outcome of a join, with an error for each address that failed', async () => {
    const { agent, list, told } = agentOf()
    agent.announceReady('a', 'b')
    list.joinErrors = [{ address: 'b', error: new MemberlistError('ERR_TIMEOUT', 'Too late.') }]
    const joined = await agent.join(['a', 'b'], { timeoutMs: 10 })
    expect(joined).toEqual({
      addresses: ['a', 'b'],
      reached: 1,
      errors: [{ address: 'b', code: 'ERR_TIMEOUT', detail: 'Too late.' }],
    })
    expect(told().at(-1)).toMatchObject({ event: 'joined', ...joined })
  })

  test("reports ERR_NAME_TAKEN for each join address that answers, if another process already uses the agent's name", async () => {
    const { agent, list } = agentOf()
    agent.announceReady('a', 'b')
    list.joinErrors = [{ address: 'b', error: new MemberlistError('ERR_TIMEOUT', 'Too late.') }]
    list.nameTakenBy = { host: '127.0.0.1', port: 7_947 }
    expect(await agent.join(['a', 'b'], { timeoutMs: 10 })).toEqual({
      addresses: ['a', 'b'],
      reached: 0,
      errors: [
        { address: 'a', code: 'ERR_NAME_TAKEN', detail: 'Somebody has the name.' },
        { address: 'b', code: 'ERR_TIMEOUT', detail: 'Too late.' },
      ],
    })
  })

  test('saves its member list immediately when the first peer joins, and then at most once per second', () => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const directory = mkdtempSync(join(tmpdir(), 'hearsay-agent-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const data = new DataDirectory(directory)
    const { agent, list } = agentOf(new FakeMemberlist(), data)
    agent.announceReady('a', 'b')
    const joins = (name: string) => {
      list.allMembers = [...list.allMembers, memberOf(name)]
      list.tell({ type: 'join', member: memberOf(name) })
    }
    joins('b')
    expect(data.knownMembers()).toEqual(['b/127.0.0.1:7946'])
    joins('c')
    joins('d')
    expect(data.knownMembers()).toHaveLength(1)
    vi.advanceTimersByTime(1_000)
    expect(data.knownMembers()).toHaveLength(3)
  })

  test('becomes unready and warns when its data directory is deleted', () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    onTestFinished(() => void vi.useRealTimers())
    const directory = mkdtempSync(join(tmpdir(), 'hearsay-'))
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
    const { agent, stderr, told } = agentOf(new FakeMemberlist(), new DataDirectory(directory))
    agent.announceReady('a', 'b')
    vi.advanceTimersByTime(5_000)
    expect(agent.readiness.reasons).toEqual([])
    rmSync(directory, { recursive: true })
    vi.advanceTimersByTime(10_000)
    expect(agent.readiness.reasons.map(({ code }) => code)).toEqual(['data-gone'])
    expect(told().filter(({ event }) => event === 'warning')).toMatchObject([{ code: 'data-gone' }])
    expect(stderr.text).toContain('The data directory was deleted')
  })

  test('emits a second "joined" event when a background retry of the join succeeds', async () => {
    const { agent, list, told } = agentOf()
    agent.announceReady('a', 'b')
    list.joinErrors = [{ address: 'a', error: new MemberlistError('ERR_TIMEOUT', 'Too late.') }]
    await agent.join(['a'], { timeoutMs: 10 })
    const outcome = {
      address: 'a',
      name: undefined,
      resolved: undefined,
      local: false,
      error: undefined,
    }
    list.tell({ type: 'joined', result: { joined: 1, outcomes: [outcome], errors: [] } })
    const joined = told().filter(({ event }) => event === 'joined')
    expect(joined).toMatchObject([{ reached: 0 }, { addresses: ['a'], reached: 1, errors: [] }])
    expect(agent.readiness.isSeeking).toBe(false)
  })

  test('leaves the cluster only once, emits "left" as its last event, and is then no longer ready', async () => {
    const { agent, list, told } = agentOf()
    agent.announceReady('a', 'b')
    await agent.leave(10, false)
    await agent.leave(10, false)
    expect(list.asked.filter(([call]) => call === 'leave')).toHaveLength(1)
    expect(told().at(-1)).toMatchObject({ event: 'left', name: 'self' })
    expect(agent.readiness.reasons).toMatchObject([{ code: 'leaving' }])
  })

  test('does not report a second leave as done while the first one is still running', async () => {
    const { agent, told } = agentOf()
    agent.announceReady('a', 'b')
    void agent.leave(10, false)
    await agent.leave(10, true)
    expect(told().at(-1)).toMatchObject({ event: 'left' })
  })

  test('finishes leaving and logs a warning if announcing the leave times out', async () => {
    const { agent, list, stderr, told } = agentOf()
    agent.announceReady('a', 'b')
    list.failure = new MemberlistError('ERR_TIMEOUT', 'Not all heard it.')
    await agent.leave(10, false)
    expect(told().at(-1)).toMatchObject({ event: 'left' })
    expect(stderr.text).toContain('Not all heard it.')
  })

  test('passes on the warnings of its store, and logs a message both when the store fills up and when it has room again', () => {
    const { agent, store, stderr, told } = agentOf()
    store.emit('warning', { code: 'damaged', text: 'A file was damaged.' })
    agent.announceReady('a', 'b')
    store.emit('full', { full: true, bytes: 990, maxBytes: 1_000 })
    store.emit('warning', { code: 'full', text: 'The store is full.' })
    store.emit('full', { full: false, bytes: 10, maxBytes: 1_000 })
    expect(told().slice(1)).toMatchObject([
      { event: 'warning', code: 'kv-damaged', text: 'A file was damaged.' },
      { event: 'kv-full', bytes: 990, maxBytes: 1_000 },
    ])
    expect(stderr.text).toContain('The key/value store is full: writes are refused')
    expect(stderr.text).toContain('has room again')
  })

  test('escapes control characters in the member names that it logs', () => {
    const { agent, list, stderr } = agentOf()
    agent.announceReady('a', 'b')
    list.tell({ type: 'fail', member: memberOf('b\u001b[2J\n'), from: 'c' })
    list.tell({
      type: 'warning',
      code: 'no-key',
      text: 'Encrypted with a key that we do not have.',
    })
    expect(stderr.lines).toEqual([
      expect.stringMatching(
        /^\d\d:\d\d:\d\d\.\d{3} warn {2}b\\x1b\[2J\\x0a \(127\.0\.0\.1:7946\) failed, according to c\.$/,
      ),
      expect.stringContaining('Encrypted with a key that we do not have.  (code=no-key)'),
    ])
  })
})

test("An agent without --serf emits no event for Serf's queries and replies about gossip keys", () => {
  const { agent, list, told } = agentOf()
  agent.announceReady('a', 'b')
  const source = { host: '127.0.0.1', port: 1, name: 'bob' }
  const query = { type: 'query', time: 1, id: 1, payload: new Uint8Array(16), source, filters: [] }
  const flags = { ack: false, broadcast: true, relayFactor: 0, timeoutMs: 1 }
  const [secret, other] = ['_serf_install-key', 'load'].map((name) =>
    Buffer.from(encodeMessage({ ...query, ...flags, name })),
  )
  const payload = encodeKeyResponse({ ok: true, message: '', keys: ['a2V5'], primary: 'a2V5' })
  const reply = encodeMessage({ type: 'reply', time: 1, id: 1, from: 'amy', ack: false, payload })
  const relayed = encodeMessage({ type: 'relay', to: source, reply })
  for (const bytes of [secret, reply, relayed, other, Buffer.from('_serf_')]) {
    list.tell({ type: 'message', bytes, via: 'packet', host: '127.0.0.1', port: 1 })
  }
  const messages = JSON.stringify(told().filter(({ event }) => event === 'message'))
  expect(messages).not.toContain(secret.toString('base64'))
  expect(told().filter(({ event }) => event === 'message')).toHaveLength(2)
})
