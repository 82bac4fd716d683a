// @module-tag slow
import { describe, expect, it } from 'vitest'
import { Keyring } from '../../src/index.ts'
import { failure } from './errors.ts'
import { VirtualCluster } from './virtual-cluster.ts'

const MIB = 1_048_576

describe('A member receives', () => {
  it('a name, metadata and push/pull state of the maximum size', async () => {
    await using cluster = new VirtualCluster()
    const name = 'n'.repeat(255)
    const lengths: number[] = []
    const sender = await cluster.start(name, {
      enableCompression: false,
      meta: new Uint8Array(512),
      delegate: { localState: () => new Uint8Array(20 * MIB) },
    })
    const receiver = await cluster.start('b', {
      delegate: { mergeRemoteState: ({ length }) => void lengths.push(length) },
    })
    await cluster.join(receiver, sender)
    expect(lengths).toEqual([20 * MIB])
    expect(receiver.members.find((each) => each.name === name).meta).toHaveLength(512)
  })

  it('a stream whose encrypted form has the maximum size', async () => {
    await using cluster = new VirtualCluster()
    const keyring = new Keyring([new Uint8Array(16).fill(7)])
    const [a, b] = await cluster.startAll(['a', 'b'], { keyring, enableCompression: false })
    const lengths: number[] = []
    b.on('message', ({ bytes }) => lengths.push(bytes.length))
    // Encryption adds a version, a nonce and a tag. The message's type and header take 18 bytes.
    const length = 20 * MIB - (1 + 12 + 16) - 18
    await cluster.finish(a.sendReliable('b', new Uint8Array(length)))
    await cluster.until(() => lengths.length > 0)
    expect(lengths).toEqual([length])
    await failure('ERR_TOO_LARGE', () =>
      cluster.finish(a.sendReliable('b', new Uint8Array(length + 1))),
    )
  })
})
