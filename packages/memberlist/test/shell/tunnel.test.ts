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

  describe('and two distant members that keep sending', { tags: 'slow' }, () => {
    /** Blocks UDP for a while, and then lets it pass with a round trip of 180 ms. */
    async function afterBlock(cluster: VirtualCluster) {
      const settings = { probeIntervalMs: 1_000, probeTimeoutMs: 500, pushPullIntervalMs: 0 }
      const a = await cluster.start('a', { ...options, ...settings })
      // The other interval keeps the two members from checking UDP at the same moment.
      const b = await cluster.start('b', { ...options, ...settings, probeIntervalMs: 1_130 })
      await cluster.join(b, a)
      const talk = async (durationMs: number) => {
        for (let passedMs = 0; passedMs < durationMs; passedMs += 50) {
          void a.send('b', Uint8Array.of(1))
          void b.send('a', Uint8Array.of(1))
          await cluster.elapse(50)
        }
      }
      await talk(5_000)
      cluster.network.packetFate = () => 90
      await talk(10_000)
      return { a, b, talk }
    }

    it('both stop opening streams once UDP works again', async () => {
      await using cluster = withoutUdp()
      const { a, b, talk } = await afterBlock(cluster)
      const opened = () => a.stats().streams.opened + b.stats().streams.opened
      const before = opened()
      await talk(4_000)
      expect(opened()).toBe(before)
    })

    it('both use only TCP when UDP is blocked again', async () => {
      await using cluster = withoutUdp()
      const { a, talk } = await afterBlock(cluster)
      cluster.network.packetFate = () => 'lost'
      await talk(10_000)
      const { packetsOut } = a.stats().transport
      await talk(4_000)
      // Only the check of UDP remains, once in five probe intervals.
      expect(a.stats().transport.packetsOut - packetsOut).toBeLessThanOrEqual(1)
    })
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
