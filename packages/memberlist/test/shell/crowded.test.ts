import { describe, expect, it } from 'vitest'
import type { Endpoint, Memberlist } from '../../src/index.ts'
import { noise } from './bytes.ts'
import { failure } from './errors.ts'
import { addressOf, settle, VirtualCluster } from './virtual-cluster.ts'

const quiet = { pushPullIntervalMs: 0, reconnectIntervalMs: 0 }
const soon = { timeoutMs: 1_000 }

/** Opens so many streams to there, and says nothing on them. */
async function sitIn(cluster: VirtualCluster, { local }: Memberlist, count: number) {
  const outsider = await cluster.network.transport({ host: '10.6.6.6', port: 666 })
  outsider.start({ packet: () => undefined, stream: () => undefined, failed: () => undefined })
  const to: Endpoint = { host: local.host, port: local.port }
  await cluster.finish(Promise.all(Array.from({ length: count }, () => outsider.dial(to, soon))))
  return outsider
}

describe.each([
  ['in the clear', {}],
  ['with a key and a label', { secretKey: noise(32), label: 'blue' }],
])('a member whose maxStreams limit is used up by idle streams (traffic %s)', (_how, security) => {
  it('still accepts joins and large messages, and warns about the host that opened the idle streams', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { maxStreams: 8, ...security, ...quiet })
    const warnings: (string | undefined)[] = []
    a.on('warning', ({ code, host }) => warnings.push(`${code} ${host}`))
    const sizes: number[] = []
    a.on('message', (event) => sizes.push(event.bytes.length))
    const outsider = await sitIn(cluster, a, 20)
    const b = await cluster.start('b', { ...security, ...quiet })
    await cluster.join(b, a)
    await cluster.finish(b.sendReliable('a', noise(50_000)))
    await cluster.until(() => sizes.length > 0)
    expect(sizes).toEqual([50_000])
    expect(warnings).toEqual(['overload 10.6.6.6'])
    expect(a.stats().rejected.overload).toBeGreaterThanOrEqual(12)
    await outsider.close()
  })
})

describe('a member whose maxStreams limit is used up by active streams', () => {
  it('refuses a join with an error that explains that it is overloaded', async () => {
    await using cluster = new VirtualCluster()
    let answer = (): void => undefined
    const localState = () =>
      new Promise<Uint8Array>((resolve) => {
        answer = () => resolve(new Uint8Array(0))
      })
    const a = await cluster.start('a', { maxStreams: 1, delegate: { localState }, ...quiet })
    const [b, c] = [await cluster.start('b', quiet), await cluster.start('c', quiet)]
    const first = b.join([addressOf(a)])
    await settle()
    const error = await failure('ERR_JOIN', cluster.finish(c.join([addressOf(a)])))
    expect(error.message).toContain('too many streams are open here; try again later')
    answer()
    expect((await cluster.finish(first)).joined).toBe(1)
  })
})

describe('a join whose stream is closed without a reply', () => {
  it('fails with an error that lists the possible causes', async () => {
    await using cluster = new VirtualCluster()
    const mute = await cluster.network.transport({ host: '10.6.6.6', port: 7946 })
    mute.start({
      packet: () => undefined,
      stream: (stream) => void stream.close(),
      failed: () => undefined,
    })
    const a = await cluster.start('a', quiet)
    const { message } = await failure('ERR_JOIN', cluster.finish(a.join(['10.6.6.6'])))
    for (const reason of ['another label', 'overloaded', 'not a member']) {
      expect(message).toContain(reason)
    }
    await mute.close()
  })
})
