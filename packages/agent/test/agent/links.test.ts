import { Keyring, local, Memberlist } from '@hearsay/memberlist'
import { anything, connectCluster } from 'hearsay/internal'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { peersOf } from '../../src/daemon/network/links.ts'

ignoreStalls()

/** On a loaded machine, no join may time out, and no probe may fail. */
const longTimeouts = { tcpTimeoutMs: 60_000, probeIntervalMs: 600_000 }

async function agentOf(name: string, key?: Uint8Array) {
  const keyring = key === undefined ? {} : { keyring: new Keyring([key]) }
  const bind = { host: '127.0.0.1', port: 0 }
  const list = await Memberlist.create({
    ...local(),
    ...longTimeouts,
    ...keyring,
    name,
    bind,
    label: 'shop',
  })
  const warnings: string[] = []
  const logger = { debug() {}, info() {}, error() {}, warn: (text) => warnings.push(text) }
  const { cluster, node } = await connectCluster(list, { logger })
  const links = peersOf(list, node)
  onTestFinished(async () => {
    await cluster.leave()
    await list.shutdown()
  })
  return { links, list, warnings, address: `127.0.0.1:${list.bound.port}` }
}

async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await new Promise((resolve) => setTimeout(resolve, 5))
}

describe.each([
  ['without a key', undefined],
  ['with a key', new Uint8Array(32).fill(7)],
])('Agents %s', (_, key) => {
  test('can send each other requests once they have joined', async () => {
    const [a, b] = await Promise.all([agentOf('a', key), agentOf('b', key)])
    b.links.answer('double', anything, (data, from) => ({ from, twice: Number(data) * 2 }))
    await a.list.join([b.address])
    await until(() => a.links.names.includes('b'))
    expect(await a.links.ask('b', 'double', 21, 30_000)).toEqual({ from: 'a', twice: 42 })
    expect(await a.links.ask('b', 'what-nobody-answers', 1, 30_000)).toBeUndefined()
    expect(await a.links.ask('nobody', 'double', 1, 30_000)).toBeUndefined()
  })
})

test('An agent logs a request that is too large to send, but not one that gets no answer', async () => {
  const [a, b] = await Promise.all([agentOf('a'), agentOf('b')])
  await a.list.join([b.address])
  await until(() => a.links.names.includes('b'))
  await a.links.ask('b', 'unhandled', 1, 30_000)
  await a.links.ask('b', 'large', new Uint8Array(17 * 1_048_576), 30_000)
  // A loaded machine may cause other warnings.
  const aboutRequests = a.warnings.filter((text) => /request (large|unhandled)/.test(text))
  expect(aboutRequests).toEqual([expect.stringMatching(/request large to b failed.* not 17825792/)])
})
