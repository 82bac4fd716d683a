import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { connect } from 'node:net'
import os from 'node:os'
import { expect, it, onTestFinished, vi } from 'vitest'
import { advertised } from '../../../memberlist/src/shell/setup/preparation.ts'
import { MemberHost } from '../../src/runtime/member/host.ts'
import { deploy } from '../leases/support.ts'
import { fakeClock } from '../support/fake-clock.ts'

it('a member ignores a late heartbeat from its stalled main thread if it has already begun to leave', async () => {
  const { world, all } = await deploy(1)
  const host = new MemberHost(() => undefined, true, undefined, all[0].runtime.hostEnvironment())
  const request = { name: 'late', hosts: ['0.0.0.0'], otherThan: [], label: 'other', keys: [] }
  await world.during(host.receive({ type: 'open', request: { ...request, settings: {} } }))
  await host.receive({ type: 'take-links', port: 9_000 })
  await world.advance(5_000)
  await world.during(host.receive({ type: 'leave' }))
  await expect(host.receive({ type: 'heartbeat' })).resolves.toBeUndefined()
})

// Node.js aborts the process if it ends a thread that is just receiving a UDP packet.
it.each([
  ['exits with unfinished work', { type: 'leave', isExiting: true }],
  ['has no more time to leave', { type: 'give-up' }],
])('when a member %s, it closes its UDP socket but keeps its TCP port open', async (_how, last) => {
  const messages = []
  const host = new MemberHost((message) => messages.push(message), false)
  const request = { hosts: ['127.0.0.1'], port: 0, otherThan: [], label: 'exit', keys: [] }
  await host.receive({ type: 'open', request })
  onTestFinished(() => host.receive({ type: 'leave' }))
  const { boundPort } = messages.find(({ type }) => type === 'opened')
  await host.receive(last)
  expect(messages.at(-1)).toEqual({ type: 'left' })
  const udp = createSocket('udp4').bind(boundPort, '127.0.0.1')
  onTestFinished(() => void udp.close())
  await once(udp, 'listening')
  const tcp = connect(boundPort, '127.0.0.1')
  await once(tcp, 'connect')
  tcp.destroy()
})

it('the startup error suggests HEARSAY_BIND when the member binds to all interfaces and the machine has only loopback', async () => {
  const interfaces = vi.spyOn(os, 'networkInterfaces')
  interfaces.mockReturnValue({ lo: [{ address: '127.0.0.1', internal: true }] })
  syncBuiltinESMExports()
  onTestFinished(() => {
    interfaces.mockRestore()
    syncBuiltinESMExports()
  })
  const messages = []
  const createMember = (options) => advertised(options, { ...options.bind, port: 7946 })
  const environment = { clock: fakeClock, createMember }
  const host = new MemberHost((message) => messages.push(message), false, undefined, environment)
  await host.receive({ type: 'open', request: { hosts: ['::', '0.0.0.0'], keys: [] } })
  const reason = expect.stringMatching(/HEARSAY_BIND=127\.0\.0\.1 .* HEARSAY_ADVERTISE /)
  expect(messages).toEqual([{ type: 'not-opened', reason }])
})

it.each([
  ['a registry', 'is not', true],
  ['a join address', 'is', false],
])(
  'when a member learned of a local port from %s, a new process that reuses the port %s added to the cluster automatically',
  { tags: 'slow' },
  async (_by, _is, hasRegistry) => {
    const { world, all } = await deploy(1)
    const environment = all[0].runtime.hostEnvironment()
    const create = () =>
      world.during(environment.createMember({ label: 'shop', bind: { port: 8_000 } }))
    const host = new MemberHost(() => undefined, false, undefined, environment)
    const request = { hosts: ['0.0.0.0'], otherThan: [], label: 'shop', keys: [], hasRegistry }
    await world.during(host.receive({ type: 'open', request }))
    const script = await create()
    await world.during(
      host.receive({ type: 'join', id: 1, addresses: [`${script.local.host}:8000`] }),
    )
    await world.advance(1_000)
    expect(script.members).toHaveLength(2)
    await world.during(script.leave().then(() => script.shutdown()))
    const next = await create()
    await world.advance(60_000)
    expect(next.members).toHaveLength(hasRegistry ? 1 : 2)
  },
)

it("the startup error gives a failure's message without the name of its class", async () => {
  const messages = []
  const createMember = () => Promise.reject(new RangeError('No descriptors are left.'))
  const environment = { clock: fakeClock, createMember }
  const host = new MemberHost((message) => messages.push(message), false, undefined, environment)
  await host.receive({ type: 'open', request: { hosts: ['127.0.0.1'], keys: [] } })
  expect(messages).toEqual([{ type: 'not-opened', reason: 'No descriptors are left.' }])
})
