// A sender takes the orderly end of its stream for a receipt. Only real sockets show how one ends.

import { once } from 'node:events'
import { connect } from 'node:net'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { Memberlist } from '../../src/index.ts'
import { openTcpTransport } from '../../src/transport.ts'
import { encodeUserStream } from '../../src/wire/user.ts'
import { encodeWatch, HELD, RELEASED } from '../../src/wire/watch.ts'

ignoreStalls()

const bind = { host: '127.0.0.1', port: 0 }
const UNFINISHED = encodeUserStream(new Uint8Array(100), Buffer.from('sender')).subarray(0, -1)

function open({ host, port }, bytes?: Uint8Array) {
  const socket = connect({ host, port })
  onTestFinished(() => void socket.destroy())
  const received: number[] = []
  socket.on('data', (chunk) => received.push(...chunk))
  if (bytes) socket.write(bytes)
  const ended = once(socket, 'end').then(
    () => 'in order',
    ({ code }) => code,
  )
  return { socket, received, ended }
}

describe('a receiver resets an incoming TCP stream to signal that the message was not delivered', () => {
  beforeEach(() => needs('TCP resets'))

  it('if it shuts down', async () => {
    await using list = await Memberlist.create({ bind })
    const { ended } = open(list.bound, UNFINISHED)
    await expect.poll(() => list.stats().streams.bytesReceived).toBe(UNFINISHED.length)
    await list.shutdown()
    expect(await ended).toBe('ECONNRESET')
  })

  it('if the stream arrives during shutdown, while the crash watch connections are being closed', async () => {
    await using list = await Memberlist.create({ bind })
    const { ended } = open(list.bound)
    vi.spyOn(list['node'].watches, 'end').mockReturnValue(ended)
    await list.shutdown()
    expect(await ended).toBe('ECONNRESET')
  })

  it('if it times out while waiting for the message', async () => {
    await using list = await Memberlist.create({ bind, tcpTimeoutMs: 20 })
    expect(await open(list.bound, UNFINISHED).ended).toBe('ECONNRESET')
  })

  it("if the TCP transport closes before the stream's first byte has arrived", async () => {
    await using transport = await openTcpTransport(bind)
    const { ended } = open(transport.local)
    await expect.poll(() => transport['inbound'].connections.size).toBe(1)
    await transport[Symbol.asyncDispose]()
    expect(await ended).toBe('ECONNRESET')
  })
})

describe('a receiver that shuts down', () => {
  it('confirms the message that triggered the shutdown', async () => {
    await using list = await Memberlist.create({ bind })
    await using sender = await Memberlist.create({ bind })
    list.on('message', () => list.shutdown())
    await expect(sender.sendReliable(list.bound, Uint8Array.of(1))).resolves.toBeUndefined()
  })

  it('tells a peer to stop watching it for crashes, and closes that connection without a reset', async () => {
    await using list = await Memberlist.create({ name: 'watched', bind })
    const { socket, received, ended } = open(list.bound, encodeWatch(Buffer.from('watched')))
    await once(socket, 'data')
    await list.shutdown()
    expect([await ended, received]).toEqual(['in order', [HELD, RELEASED]])
  })
})
