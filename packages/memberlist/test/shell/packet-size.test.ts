import { describe, expect, it } from 'vitest'
import { Memberlist, type MemberlistOptions } from '../../src/index.ts'
import { bytes, noise } from './bytes.ts'
import { failure } from './errors.ts'
import { quick } from './quick.ts'
import { VirtualCluster } from './virtual-cluster.ts'

const MOST = 600

/** A member on a transport that takes small packets only. */
async function start(
  cluster: VirtualCluster,
  name: string,
  options: MemberlistOptions = {},
  maxPacketBytes = MOST,
): Promise<Memberlist> {
  const host = `10.0.1.${cluster.members.length + 1}`
  const transport = await cluster.network.transport({ host, port: 7946 }, { maxPacketBytes })
  const list = await Memberlist.create({ ...quick, ...options, name, transport })
  cluster.members.push(list)
  return list
}

async function pair(cluster: VirtualCluster, options: MemberlistOptions = {}) {
  const a = await start(cluster, 'a', options)
  const b = await start(cluster, 'b', options)
  await cluster.join(b, a)
  await cluster.until(() => a.members.length === 2)
  return [a, b] as const
}

const sizes = (list: Memberlist): string[] => {
  const received: string[] = []
  list.on('message', (event) => received.push(`${event.bytes.length} ${event.via}`))
  return received
}

describe('on a transport whose packets are limited to 600 bytes', () => {
  it('a broadcast that fits arrives, and a larger one is refused', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await pair(cluster)
    const received = sizes(b)
    expect(a.packetBudget).toBeLessThan(MOST)
    await failure('ERR_TOO_LARGE', () => a.broadcast(noise(1_000)))
    await cluster.finish(a.broadcast(noise(a.packetBudget)).finished)
    await cluster.until(() => received.length > 0)
    expect(received[0]).toBe(`${a.packetBudget} packet`)
    expect(a.stats().transport.sendFailures).toEqual({})
  })

  it('a direct message that does not fit into a packet is sent on a stream', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await pair(cluster)
    const received = sizes(b)
    await cluster.finish(a.send('b', noise(1_000)))
    await cluster.until(() => received.length > 0)
    expect(received).toEqual(['1000 stream'])
  })

  it('an oversized ack payload is left out, with a warning', async () => {
    await using cluster = new VirtualCluster()
    let size = 500
    const [a, b] = await pair(cluster, { delegate: { ackPayload: () => noise(size) } })
    expect((await cluster.finish(a.ping('b'))).payload).toHaveLength(500)
    const warnings: string[] = []
    b.on('warning', ({ text }) => warnings.push(text))
    size = 1_000
    expect((await cluster.finish(a.ping('b'))).payload).toHaveLength(0)
    expect(warnings[0]).toContain('and was given 1000')
  })

  it('metadata that would not fit into a packet is refused', async () => {
    await using cluster = new VirtualCluster()
    const name = 'n'.repeat(100)
    await failure('ERR_TOO_LARGE', start(cluster, name, { meta: noise(500) }))
    const list = await start(cluster, name, { meta: noise(400) })
    await failure('ERR_TOO_LARGE', list.updateMeta(noise(500)))
    expect(list.local.meta).toHaveLength(400)
  })

  it('a member whose name does not fit into a packet fails to start', async () => {
    await using cluster = new VirtualCluster()
    const error = await failure('ERR_CONFIG', start(cluster, 'n'.repeat(200), {}, 250))
    const least = Number(/at least (\d+)/.exec(error.message)?.[1])
    const list = await start(cluster, 'n'.repeat(200), { meta: bytes('') }, least)
    expect(list.settings.udpBufferSize).toBe(least)
  })
})
