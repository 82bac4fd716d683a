import { once } from 'node:events'
import { createServer } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { Memberlist } from '../../src/index.ts'
import { wasTurnedAway } from '../../src/shell/join/join.ts'

ignoreStalls()

const [one, two] = [1, 2].map((byte) => ({ secretKey: new Uint8Array(16).fill(byte) }))

async function member(options) {
  const list = await Memberlist.create({ bind: { host: '127.0.0.1', port: 0 }, ...options })
  onTestFinished(() => list.shutdown())
  return list
}

async function failedJoin(list, { port }) {
  const error = await list.join([`127.0.0.1:${port}`], { retry: false }).catch((each) => each)
  return error.data.outcomes[0]
}

it.each([
  ['another key', one, two, 'key'],
  ['a key that we lack', one, {}, 'key'],
  ['no key', {}, one, 'key'],
  ['our label and another key', { ...one, label: 'a' }, { ...two, label: 'a' }, 'key'],
  ['no label', {}, { label: 'a' }, 'label'],
  ['our key and no label', one, { ...one, label: 'a' }, 'label'],
  ['another key and no label', one, { ...two, label: 'a' }, 'label'],
])(
  'findMismatch reports a mismatch if a seed has %s, and the mismatch ends when that seed stops',
  async (_, theirs, ours, kind) => {
    const [seed, list] = [await member(theirs), await member(ours)]
    const outcome = await failedJoin(list, seed.local)
    expect(wasTurnedAway(outcome)).toBe(true)
    const mismatch = await list.internal.findMismatch(outcome)
    expect(mismatch).toMatchObject({ kind, address: `127.0.0.1:${seed.local.port}` })
    expect(await mismatch.persists()).toBe(true)
    expect([seed.allMembers.length, list.allMembers.length]).toEqual([1, 1])
    await seed.shutdown()
    expect(await mismatch.persists()).toBe(false)
    expect(wasTurnedAway(await failedJoin(list, outcome.resolved))).toBe(false)
  },
)

it.each([{ label: 'b' }, {}])(
  'findMismatch detects that a seed has a different label only after the seed has connected to us (our options: %j)',
  async (ours) => {
    const [seed, list] = [await member({ ...one, label: 'a' }), await member({ ...one, ...ours })]
    const outcome = await failedJoin(list, seed.local)
    expect(await list.internal.findMismatch(outcome)).toBeUndefined()
    await failedJoin(seed, list.local)
    expect(await list.internal.findMismatch(outcome)).toMatchObject({ kind: 'label' })
  },
)

it('findMismatch causes no label warning at a seed that has refused our protocol versions', async () => {
  const shared = { ...one, label: 'a' }
  const versions = { delegateProtocolMin: 9, delegateProtocolMax: 9, delegateProtocolVersion: 9 }
  const [seed, list] = [await member(shared), await member({ ...shared, ...versions })]
  const codes = []
  seed.on('warning', ({ code }) => codes.push(code))
  const outcome = await failedJoin(list, seed.local)
  expect(wasTurnedAway(outcome)).toBe(true)
  expect(await list.internal.findMismatch(outcome)).toBeUndefined()
  await seed.shutdown()
  expect(codes).toContain('version')
  expect(codes).not.toContain('label-missing')
})

it.each([
  ['closes', (socket) => socket.end()],
  ['resets', (socket) => socket.once('data', () => socket.resetAndDestroy())],
  ['answers in HTTP', (socket) => socket.end('HTTP/1.1 503 Service Unavailable\r\n\r\n')],
  ['begins like an encrypted stream', (socket) => socket.end('\nNo backend\n')],
])(
  'findMismatch ignores a server that %s, even if another cluster connects from its host',
  async (_, serve) => {
    const server = createServer((socket) => serve(socket.on('error', () => {}).resume()))
    onTestFinished(() => void server.close())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    for (const key of [one, {}]) {
      const list = await member({ ...key, label: 'a' })
      await failedJoin(await member({ label: 'b' }), list.local)
      const outcome = await failedJoin(list, server.address())
      expect(wasTurnedAway(outcome)).toBe(true)
      expect(await list.internal.findMismatch(outcome)).toBeUndefined()
    }
  },
)
