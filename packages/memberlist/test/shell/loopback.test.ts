// @module-tag slow

import { afterEach, describe, expect, it } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import {
  Memberlist,
  type MemberlistEvent,
  type MemberlistOptions,
  UdpTcpTransport,
} from '../../src/index.ts'
import { bytes, noise, text } from './bytes.ts'
import { quick } from './quick.ts'

ignoreStalls()

const started: Memberlist[] = []

afterEach(async () => {
  await Promise.all(started.splice(0).map((list) => list.shutdown()))
})

async function start(name: string, options: MemberlistOptions = {}): Promise<Memberlist> {
  const bind = { host: '127.0.0.1', port: 0 }
  const list = await Memberlist.create({
    name,
    ...quick,
    ...(options.transport ? {} : { bind }),
    ...options,
  })
  started.push(list)
  return list
}

/** Members that know each other, the first of them the seed. */
async function cluster(
  names: readonly string[],
  options: MemberlistOptions = {},
): Promise<Memberlist[]> {
  const lists: Memberlist[] = []
  for (const name of names) {
    const list = await start(name, options)
    const [seed] = lists
    if (seed !== undefined) await list.join([addressOf(seed)])
    lists.push(list)
  }
  await Promise.all(lists.map((list) => until(list, () => list.members.length === names.length)))
  return lists
}

function addressOf({ bound }: Memberlist): string {
  return bound.host.includes(':') ? `[${bound.host}]:${bound.port}` : `${bound.host}:${bound.port}`
}

/** Waits for events of this member until it holds. */
async function until(list: Memberlist, holds: (event?: MemberlistEvent) => boolean): Promise<void> {
  if (holds()) return
  for await (const event of list.events()) if (holds(event)) return
  throw new Error(`${list.local.name} was shut down before it came about`)
}

it('a member that advertises an IPv6 address without bind.host is reachable there', async () => {
  needs('IPv6')
  const secretKey = new Uint8Array(16)
  const seed = await start('seed', { bind: { host: '::1', port: 0 }, secretKey })
  const list = await start('other', { bind: { port: 0 }, advertise: { host: '::1' }, secretKey })
  await list.join([addressOf(seed)])
  await until(seed, () => seed.members.length === 2)
  const received = until(list, (event) => event?.type === 'message')
  await seed.sendReliable('other', 'hello')
  await received
  expect(list.bound.host).toBe('::')
})

describe.each([
  ['in the clear', {}],
  ['encrypted, with a label', { secretKey: noise(32), label: 'blue' }],
  ['uncompressed', { enableCompression: false }],
] as const)('on real sockets, %s', (_what, options) => {
  it('members form a cluster, exchange packets and streams, and distinguish a crash from a leave', async () => {
    const [a, b, c] = await cluster(['a', 'b', 'c'], options)
    const heard: string[] = []
    a.on('message', (event) =>
      heard.push(`${text(event.bytes.slice(0, 5))} ${event.bytes.length} ${event.via}`),
    )
    const large = noise(5_000_000)
    large.set(bytes('large'))
    const all = until(a, () => new Set(heard).size === 2)
    b.broadcast(bytes('small'))
    await c.send('a', bytes('small'))
    await c.send('a', large)
    await all
    expect(new Set(heard)).toEqual(new Set(['small 5 packet', 'large 5000000 stream']))
    expect((await b.ping('c')).roundTripMs).toBeGreaterThan(0)
    // Before the crash, which may break a stream off that has just begun. An ack that comes too late
    // on a busy machine is nothing wrong.
    const { 'unexpected-ack': _, ...rejected } = a.stats().rejected
    expect(Object.values(rejected).every((count) => count === 0)).toBe(true)

    const gone: string[] = []
    a.on('leave', ({ member }) => gone.push(`${member.name} left`))
    a.on('fail', ({ member }) => gone.push(`${member.name} failed`))
    const both = until(a, () => gone.length === 2)
    await b.leave()
    await b.shutdown()
    await c.shutdown()
    await both
    expect(gone.sort()).toEqual(['b left', 'c failed'])
  })
})

describe('on real sockets', () => {
  it('members on IPv6 form a cluster', async () => {
    needs('IPv6')
    const [a, b] = await cluster(['a', 'b'], { bind: { host: '::1', port: 0 } })
    expect(a.member('b')).toMatchObject({ host: '::1', port: b.bound.port })
    expect((await a.ping('b')).roundTripMs).toBeGreaterThan(0)
  })

  it('a member bound to :: is reachable over IPv4 too', async () => {
    needs('IPv6')
    const advertise = { host: '127.0.0.1' }
    const a = await start('a', { bind: { host: '::', port: 0 }, advertise })
    const b = await start('b')
    await b.join([`127.0.0.1:${a.bound.port}`])
    await until(a, () => a.members.length === 2)
    expect((await b.ping('a')).roundTripMs).toBeGreaterThan(0)
    expect((await a.ping('b')).roundTripMs).toBeGreaterThan(0)
  })

  it('a ping succeeds even if the peer replies from a different IP address than the one that was pinged', async () => {
    needs('Linux routing')
    const a = await start('a', { bind: { host: '127.0.0.2', port: 0 } })
    // To 127.0.0.2 the kernel sends from 127.0.0.1.
    const advertise = { host: '127.0.0.3' }
    const b = await start('b', { bind: { host: '0.0.0.0', port: 0 }, advertise })
    await b.join([addressOf(a)])
    expect((await a.ping('b')).roundTripMs).toBeGreaterThan(0)
    expect(a.stats().rejected['unexpected-ack']).toBe(0)
  })

  it('a join contacts every address that a DNS name resolves to', async () => {
    needs('loopback addresses')
    const a = await start('a')
    const resolver = {
      addresses: async () => ['127.0.0.2', '127.0.0.1'],
      services: async () => [],
    }
    const b = await start('b', { resolver })
    const { outcomes } = await b.join([`seeds.example:${a.bound.port}`])
    expect(outcomes.map(({ resolved, error }) => [resolved?.host, error?.code])).toEqual([
      ['127.0.0.2', 'ERR_UNREACHABLE'],
      ['127.0.0.1', undefined],
    ])
  })

  it("a join resolves localhost through the system's resolver", async () => {
    const a = await start('a')
    const b = await start('b')
    expect((await b.join([`localhost:${a.bound.port}`])).joined).toBe(1)
  })

  it('a member whose UDP is blocked stays alive, and a warning names it', async () => {
    const [a] = await cluster(['a'])
    const transport = await UdpTcpTransport.open({ host: '127.0.0.1', port: 0 })
    transport.sendPacket = () => true
    const mute = await start('mute', { transport })
    const warned = until(a, (event) => event?.type === 'warning' && event.code === 'udp-blocked')
    await mute.join([addressOf(a)])
    await warned
    expect(a.member('mute')?.state).toBe('alive')
  })

  it('a member that restarts with the same name and port is found again', async () => {
    const [a, b] = await cluster(['a', 'b'])
    const { bound } = b
    const seen = until(a, (event) => event?.type === 'fail')
    await b.shutdown()
    await seen
    const back = until(a, () => a.member('b')?.state === 'alive')
    const again = await start('b', { bind: bound })
    await again.join([addressOf(a)])
    await back
    expect(again.members).toHaveLength(2)
  })
})
