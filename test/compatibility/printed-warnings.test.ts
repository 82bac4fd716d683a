// Which warnings about a broken set-up or lost data reach stderr.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import { openNativeStore } from '@hearsay/kv'
import { Keyring, Memberlist, MemberlistError, MemoryNetwork } from '@hearsay/memberlist'
import { Serf } from '@hearsay/serf'
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { ignoreStalls } from '../support/stalls.ts'

ignoreStalls()

/** The codes of the printed warnings. */
let printed: string[]
beforeEach(() => {
  printed = []
  const warn = vi.spyOn(console, 'warn')
  warn.mockImplementation((text) => printed.push(text.split(': ')[1]))
  return () => warn.mockRestore()
})

const host = '127.0.0.1'
const logger = { debug() {}, info() {}, warn() {}, error() {} }
const key = (byte) => Buffer.alloc(32, byte).toString('base64')

async function start(options, kind = Memberlist) {
  const member = await kind.create({ bind: { host, port: 0 }, ...options })
  onTestFinished(() => member.shutdown())
  return member
}

const join = (list, { local }) => list.join([`${host}:${local.port}`], { retry: false })

it.each([
  ['undecryptable', { keyring: new Keyring([key(1)]) }, { secretKey: key(2) }],
  ['no-key', {}, { secretKey: key(2) }],
  ['plaintext', { secretKey: key(1) }, {}],
  ['label-mismatch', { label: 'a' }, { label: '商店' }],
  ['label-missing', { label: 'a' }, {}],
])('a member prints %s once', async (code, ours, theirs) => {
  const [list, peer] = [await start(ours), await start({ ...theirs, logger })]
  for (let n = 0; n < 2; n++) await expect(join(peer, list)).rejects.toThrow()
  expect(printed).toEqual([code])
})

it('a member prints that its name is taken', async () => {
  const [list, peer] = [await start({ name: 'a' }), await start({ name: 'a', logger })]
  await expect(join(list, peer)).rejects.toThrow()
  expect(printed).toEqual(['name-taken'])
})

it.each([
  ['every connection', Number.POSITIVE_INFINITY, ['exchange-failed']],
  ['one connection', 1, []],
])(
  'a member blames the TCP port only if it stays blocked: %s fails',
  { tags: 'slow' },
  async (_, failures, codes) => {
    const network = new MemoryNetwork()
    const [transport, other] = await Promise.all(
      [1, 2].map((port) => network.transport({ host, port })),
    )
    // A late answer to a probe would cause a connection too.
    const list = await start({
      transport,
      probeIntervalMs: 600_000,
      pushPullIntervalMs: 100,
      crashWatch: false,
    })
    const dial = transport.dial.bind(transport)
    let dials = 0
    transport.dial = (...given) =>
      dials++ < failures
        ? Promise.reject(new MemberlistError('ERR_UNREACHABLE', 'Refused.'))
        : dial(...given)
    await join(await start({ transport: other, logger }), list)
    await expect.poll(() => dials).toBeGreaterThan(5)
    expect(list.stats().streams.blocked).toBeGreaterThan(0)
    expect(printed).toEqual(codes)
  },
)

it('a member with a listener prints nothing', async () => {
  const list = (await start({ label: 'a' })).on('warning', () => {})
  await expect(join(await start({ logger }), list)).rejects.toThrow()
  expect(printed).toEqual([])
})

it.each([{}, { label: 'a' }, { secretKey: key(1) }])(
  'a member with %j prints nothing for the probes of a port scanner',
  async (options) => {
    const list = await start(options)
    const { port } = list.bound
    const udp = createSocket('udp4')
    onTestFinished(() => void udp.close())
    const probes = ['GET / HTTP/1.0\r\n\r\n', Buffer.alloc(48), Buffer.from('f4039c01ff00', 'hex')]
    for (const probe of probes) {
      udp.send(probe, port, host)
      await once(connect(port, host).end(probe).resume(), 'close').catch(() => undefined)
    }
    const rejected = () => Object.values(list.stats().rejected).reduce((sum, n) => sum + n)
    await expect.poll(rejected).toBe(2 * probes.length)
    expect(printed).toEqual([])
  },
)

it.each([
  ['without a listener prints', 'change', ['full']],
  ['with a listener does not print', 'warning', []],
])('a store %s that it is full', async (_, event, codes) => {
  const store = (await openNativeStore({ maxBytes: 65_536 })).on(event, () => {})
  await expect(store.put('a', Buffer.alloc(70_000))).rejects.toThrow()
  await store.close()
  expect(printed).toEqual(codes)
})

it.each([
  ['shutdown', ['events-unsent']],
  ['close', []],
])(
  'a Serf member with a queued event prints, at %s(), %j',
  { tags: 'slow' },
  async (stop, codes) => {
    const [serf, peer] = [await start({}, Serf), await start({ logger }, Serf)]
    await join(serf, peer)
    serf.userEvent('deploy')
    await serf[stop]()
    expect(printed).toEqual(codes)
  },
)
