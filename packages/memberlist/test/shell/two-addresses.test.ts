import { describe, expect, it, vi } from 'vitest'
import { bytes, text } from './bytes.ts'
import { addressOf, VirtualCluster } from './virtual-cluster.ts'

const first = { host: '10.0.8.1', port: 7946 }
const second = { host: '10.0.9.1', port: 7946 }

/** What is sent to the first address reaches the member at the second. */
function listenOnBoth(network) {
  const at = network.at.bind(network)
  vi.spyOn(network, 'at').mockImplementation((host, port) =>
    at(host === first.host ? second.host : host, port),
  )
}

describe('a member that restarts on another address of the same machine', () => {
  /** Nobody notices that the predecessor has gone. */
  const options = { crashWatch: false, probeIntervalMs: 60_000 }

  it.each([
    ['cannot reach', second, true],
    ['can also reach', first, false],
  ])('keeps its name if its peers %s the old address', async (_, expected, isCutOff) => {
    await using cluster = new VirtualCluster()
    const { network } = cluster
    const a = await cluster.start('a', options)
    const before = await cluster.start('b', { ...options, at: first })
    await cluster.join(before, a)
    await cluster.until(() => a.members.length === 2)
    await before.shutdown()

    listenOnBoth(network)
    if (isCutOff) network.partition([first], [a.local])
    const b = await cluster.start('b', { ...options, at: second, meta: bytes('new') })
    expect((await cluster.finish(b.join([addressOf(a)]))).joined).toBe(1)

    await cluster.until(() => text(a.member('b').meta) === 'new', 8_000)
    await cluster.elapse(2_000)
    expect([a.member('b').host, b.local.host]).toEqual([expected.host, expected.host])
    expect(b.nameTakenBy).toBeUndefined()
  })

  it('never advertises the old address if the `advertise` option is set', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', options)
    const before = await cluster.start('b', { ...options, at: first })
    await cluster.join(before, a)
    await cluster.until(() => a.members.length === 2)
    await before.shutdown()

    listenOnBoth(cluster.network)
    const b = await cluster.start('b', { ...options, at: second, advertise: second })
    await expect(cluster.join(b, a)).rejects.toMatchObject({ code: 'ERR_NAME_TAKEN' })
    await cluster.elapse(8_000)
    expect(b.local.host).toBe(second.host)
  })
})

it('a member can join a peer that has learned an outdated address for it from an earlier ping', async () => {
  await using cluster = new VirtualCluster()
  const { network } = cluster
  const secretKey = new Uint8Array(32)
  const a = await cluster.start('a', { secretKey })
  const b = await cluster.start('b', { secretKey, at: second })
  b.node.engine.move(performance.now(), Uint8Array.of(10, 0, 8, 1), first.host)
  listenOnBoth(network)
  network.partition([first], [a.local])
  // The toolkit pings an address that has refused TCP. The answer carries gossip.
  a.internal.echo(second, () => undefined)
  await cluster.until(() => a.member('b')?.host === first.host, 100)

  b.node.engine.move(performance.now(), Uint8Array.of(10, 0, 9, 1), second.host)
  expect((await cluster.finish(b.join([addressOf(a)]))).joined).toBe(1)
  await cluster.until(() => a.member('b')?.host === second.host, 1_000)
  await cluster.elapse(3_000)
  expect([b.local.host, b.nameTakenBy]).toEqual([second.host, undefined])
})
