import { describe, expect, it } from 'vitest'
import { lan } from '../../src/index.ts'
import { decodeTunnelled, encodeTunnelled } from '../../src/wire/tunnel.ts'
import { VirtualCluster, view } from './virtual-cluster.ts'

const options = { ...lan, secretKey: new Uint8Array(32).fill(1), label: 'shop' }

function withoutUdp() {
  const cluster = new VirtualCluster()
  cluster.network.packetFate = () => 'lost'
  return cluster
}

describe('with UDP blocked', () => {
  it('a leave is noticed within a second, and a crash within 15 seconds', {
    tags: 'slow',
  }, async () => {
    await using cluster = withoutUdp()
    const [a, b, c, d, e] = await cluster.startAll(['a', 'b', 'c', 'd', 'e'], options)
    void e[Symbol.asyncDispose]()
    await cluster.until(() => [a, b, c, d].every((each) => view(each).e === 'left'), 1_000)
    await d.shutdown()
    await cluster.until(() => [a, b, c].every((each) => view(each).d === 'failed'), 15_000)
    expect(view(a)).toMatchObject({ b: 'alive', c: 'alive' })
  })

  it('a member can leave before its first probe', async () => {
    await using cluster = withoutUdp()
    const [a, b] = await cluster.startAll(['a', 'b'], options)
    await cluster.finish(b[Symbol.asyncDispose]())
    expect(view(a).b).toBe('left')
  })

  it('a member cannot join under a name that is already taken', async () => {
    await using cluster = withoutUdp()
    const [a] = await cluster.startAll(['a', 'b'], options)
    const joining = cluster.join(await cluster.start('b', options), a)
    await expect(joining).rejects.toMatchObject({ code: 'ERR_NAME_TAKEN' })
  })

  it('members stop opening streams once UDP works again', { tags: 'slow' }, async () => {
    await using cluster = withoutUdp()
    const [a] = await cluster.startAll(['a', 'b', 'c'], { ...options, pushPullIntervalMs: 0 })
    await cluster.elapse(5_000)
    await cluster.finish(a.ping('b'))
    cluster.network.packetFate = () => 0
    await cluster.elapse(10_000)
    const { opened } = a.stats().streams
    await cluster.elapse(4_000)
    expect(a.stats().streams.opened).toBe(opened)
    expect(a.internal.addressProblem).toBeUndefined()
  })
})

describe('an unreachable advertised address', () => {
  const wrong = (host) => ({ ...options, advertise: { host } })

  it.each([
    ['the joiner', options, wrong('10.9.9.2'), ['b']],
    ['the seed', wrong('10.9.9.1'), options, ['a']],
    ['both', wrong('10.9.9.1'), wrong('10.9.9.2'), ['b']],
  ])(
    'causes a warning that mentions HEARSAY_ADVERTISE within 10 s (misconfigured: %s)',
    { tags: 'slow' },
    async (_, seed, joiner, expected) => {
      await using cluster = new VirtualCluster()
      const [a, b] = [await cluster.start('a', seed), await cluster.start('b', joiner)]
      const warned = []
      for (const list of [a, b]) {
        list.on(
          'warning',
          ({ text }) => text.includes('HEARSAY_ADVERTISE') && warned.push(list.local.name),
        )
      }
      await cluster.finish(b.join([a.bound.host]))
      await cluster.elapse(10_000)
      expect(warned).toEqual(expected)
    },
  )
})

it('a packet that is tunnelled through a stream is dropped if it is truncated or too large', () => {
  const sent = { packet: Uint8Array.of(1, 2, 3), sourceNode: Uint8Array.of(97), sourcePort: 7946 }
  const bytes = encodeTunnelled(sent)
  const read = (end, maxBytes) => decodeTunnelled({ type: 0, bytes, start: 1, end }, maxBytes)
  expect(read(bytes.length, 3)).toEqual(sent)
  expect(read(bytes.length, 2)).toBeUndefined()
  for (let end = 1; end < bytes.length; end++) expect(read(end, 3)).toBeUndefined()
})
