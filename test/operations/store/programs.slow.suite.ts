// Agents and programs that embed `@hearsay/kv`, in one cluster.
import { KvError, openNativeStore, openStorage } from '@hearsay/kv'
import { Memberlist } from '@hearsay/memberlist'
import { expect, it, onTestFinished } from 'vitest'
import { type Agent, startAgent, temporaryFolder } from '../../support/index.ts'

const KEY = Buffer.alloc(32, 1).toString('base64')

const disk = () => ['--key', KEY, '--data-dir', temporaryFolder()]

async function startProgram(agent: Agent, options = {}) {
  const store = await openNativeStore(options)
  const bind = { host: '127.0.0.1', port: 0 }
  const list = await Memberlist.create({ name: 'program', secretKey: KEY, bind })
  onTestFinished(() => store.close().then(() => list.close()))
  store.on('warning', () => {})
  await store.attach(list)
  await list.join([agent.gossip])
  return store
}

const get = async (agent: Agent, path: string) => await (await agent.fetch(path)).json()
const verdictsOf = async (agent: Agent) => (await get(agent, '/v1/view')).verdicts
const put = (agent: Agent, path: string, body = 'on') => agent.fetch(path, { method: 'PUT', body })

it('an agent with a disk counts an agent without one for acks, but not such a program', async () => {
  const agent = await startAgent(disk())
  await startAgent(['--key', KEY, '--name', 'other', '--join', agent.gossip])
  await (await startProgram(agent)).ready({ searchMs: 0 })
  const answer = await put(agent, '/v1/kv/flag?acks=2')
  expect(await answer.json()).toMatchObject({ status: 504, holders: ['other'] })
})

it('a healthy program reports its view and its gossip key, and gets no verdict', async () => {
  const agent = await startAgent(disk())
  await (await startProgram(agent)).ready({ searchMs: 0 })
  await expect.poll(async () => (await get(agent, '/v1/view')).sees).toHaveProperty('program')
  expect(await verdictsOf(agent)).toEqual([])
  expect((await get(agent, '/v1/keys?members')).members).toMatchObject([{ name: 'program' }])
})

it('doctor names a program whose store is full', async () => {
  const agent = await startAgent(disk())
  await put(agent, '/v1/kv/large', 'x'.repeat(70_000))
  await startProgram(agent, { maxBytes: 65_536 })
  await expect
    .poll(() => verdictsOf(agent))
    .toMatchObject([{ code: 'store', members: ['program'] }])
})

it('doctor names a program whose disk refuses writes', async () => {
  const [agent, storage] = [await startAgent(disk()), await openStorage(temporaryFolder())]
  const store = await startProgram(agent, { storage })
  await store.ready({ searchMs: 0 })
  storage.write = () => Promise.reject(new KvError('ERR_KV_STORAGE', 'The disk is full.'))
  await expect(store.put('flag', 'on')).rejects.toMatchObject({ code: 'ERR_KV_STORAGE' })
  await expect
    .poll(() => verdictsOf(agent))
    .toMatchObject([{ code: 'store', members: ['program'], why: expect.stringContaining('full') }])
})

it('forget ends the attempts to reach a member that has moved to another label', async () => {
  const [first, flags] = [await startAgent([...disk(), '--name', 'first']), disk()]
  const before = await startAgent([...flags, '--name', 'second'])
  const body = JSON.stringify({ addresses: [before.gossip] })
  await first.fetch('/v1/join', { method: 'POST', body })
  before.signal('SIGTERM')
  await before.ended
  const again = ['--name', 'second', '--bind', before.gossip, '--label', 'second']
  const second = await startAgent([...flags, ...again])
  await expect.poll(() => verdictsOf(second)).toMatchObject([{ code: 'wrong-key' }])
  expect((await first.fetch('/v1/members/second', { method: 'DELETE' })).status).toBe(200)
  expect((await second.fetch('/v1/members/first', { method: 'DELETE' })).status).toBe(200)
  expect(await verdictsOf(second)).toEqual([])
  expect((await second.fetch('/v1/kv')).headers.get('hearsay-incomplete')).toBeNull()
})
