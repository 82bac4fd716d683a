import { once } from 'node:events'
import { expect, it } from 'vitest'
import { Keyring, MemberLinks } from '../../src/index.ts'
import { VirtualCluster } from './virtual-cluster.ts'

const hi = Buffer.from('hi')

it.each(['send', 'sendReliable'])('a message from %s arrives as a Buffer', async (call) => {
  await using cluster = new VirtualCluster()
  const [a, b] = await cluster.startAll(['a', 'b'])
  const [[{ bytes }]] = await cluster.finish(Promise.all([once(b, 'message'), a[call]('b', 'hi')]))
  expect(bytes).toStrictEqual(hi)
})

it('a message on a link arrives as a Buffer', async () => {
  await using cluster = new VirtualCluster()
  const [a, b] = await cluster.startAll(['a', 'b'])
  await Promise.all([MemberLinks.open(a), MemberLinks.open(b)])
  await cluster.elapse(1_000)
  const sent = Promise.all([once(b, 'message'), a.sendReliable('b', 'hi')])
  const [[{ bytes }]] = await cluster.finish(sent)
  expect(bytes).toStrictEqual(hi)
})

it('ask and answer take strings, and give Buffers', async () => {
  await using cluster = new VirtualCluster()
  const [a, b] = await cluster.startAll(['a', 'b'])
  const [client, server] = await Promise.all([MemberLinks.open(a), MemberLinks.open(b)])
  server.answer('echo', ({ data }) => ({ form: 1, data: data.toString() }))
  await cluster.elapse(1_000)
  const reply = await cluster.finish(client.ask('b', 'echo', { form: 1, data: 'hi' }))
  expect(reply).toStrictEqual({ form: 1, data: hi })
})

it('nodeMeta may return a string, and metadata is a Buffer', async () => {
  await using cluster = new VirtualCluster()
  const [a] = await cluster.startAll(['a', 'b'], { delegate: { nodeMeta: () => 'hi' } })
  expect(a.member('b')?.meta).toStrictEqual(hi)
})

it('localState may return a string, which is merged as a Buffer', async () => {
  await using cluster = new VirtualCluster()
  const states = []
  const delegate = { localState: () => 'hi', mergeRemoteState: (state) => void states.push(state) }
  await cluster.startAll(['a', 'b'], { delegate })
  expect(states[0]).toStrictEqual(hi)
})

it('ackPayload may return a string, which ping and pingComplete get as a Buffer', async () => {
  await using cluster = new VirtualCluster()
  const payloads = []
  const pingComplete = (_member, _roundTripMs, payload) => payloads.push(payload)
  const [a] = await cluster.startAll(['a', 'b'], {
    delegate: { ackPayload: () => 'hi', pingComplete },
  })
  expect((await cluster.finish(a.ping('b'))).payload).toStrictEqual(hi)
  await cluster.until(() => payloads.length > 0)
  expect(payloads[0]).toStrictEqual(hi)
})

it('a keyring gives copies of its keys as Buffers', () => {
  const key = Buffer.alloc(16, 7)
  const keyring = new Keyring([key])
  keyring.primary?.fill(0)
  expect(keyring.keys).toStrictEqual([key])
})

it.each([
  ['throws', () => JSON.parse('{'), 1],
  ['rejects', () => Promise.reject(new Error('no')), 1],
  ['returns an object', () => ({}), 1],
  ['returns nothing', () => undefined, 0],
])('localStateFailures counts a localState that %s', async (_what, localState, count) => {
  await using cluster = new VirtualCluster()
  const a = await cluster.start('a', { delegate: { localState } })
  a.on('warning', () => undefined)
  await cluster.join(a, await cluster.start('b'))
  expect(a.stats().streams.localStateFailures).toBe(count)
})
