import { Socket } from 'node:net'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { needs } from '../../../../test/support/platform.ts'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { Memberlist, type MemberlistOptions, UdpTcpTransport } from '../../src/index.ts'
import { limits } from '../../src/limits.ts'
import { encodeWatch, HELD, RELEASED } from '../../src/wire/watch.ts'
import { bytes } from './bytes.ts'

ignoreStalls()

const host = '127.0.0.1'

async function start(name: string, options: MemberlistOptions = {}, maxStreams = 100) {
  const transport = await UdpTcpTransport.open({ host, port: 0, maxStreams })
  const list = await Memberlist.create({ name, transport, ...options })
  onTestFinished(() => list.shutdown())
  return { list, transport }
}

/** Asks for a watch in the clear, and returns the stream with the first byte of the answer. */
async function watch(list: Memberlist, name = list.local.name) {
  const transport = await UdpTcpTransport.open({ host, port: 0 })
  onTestFinished(() => transport.close())
  const stream = await transport.dial(list.bound, { timeoutMs: 5_000 })
  await stream.write(encodeWatch(bytes(name)))
  return { stream, answer: (await stream.read())?.[0] }
}

/** Two members with a key, once the first watches the second. */
async function pair() {
  const secretKey = new Uint8Array(16).fill(7)
  const [one, other] = [await start('a', { secretKey }), await start('b', { secretKey })]
  const reported = vi.spyOn(one.list['node'].engine, 'watchReported')
  const next = () =>
    new Promise((resolve) => {
      reported.mockImplementationOnce(function (now, stream, report) {
        resolve(report)
        Object.getPrototypeOf(this).watchReported.call(this, now, stream, report)
      })
    })
  const first = next()
  await one.list.join([`${host}:${other.list.bound.port}`])
  expect(await first).toBe('held')
  return { one, other, next }
}

describe('a connection that watches a member for crashes', () => {
  it("reports a provisional failure, with no prior suspicion, when the watched member's sockets close", async () => {
    const { one, other } = await pair()
    const event = new Promise((resolve) => one.list.on('fail', resolve).on('suspect', resolve))
    await other.transport.close()
    expect(await event).toMatchObject({ type: 'fail', from: 'a', provisionalMs: 6_000 })
  })

  it('sends keepalives from a far watcher, and from the watched member later than any renewal', async () => {
    const setKeepAlive = vi.spyOn(Socket.prototype, 'setKeepAlive')
    onTestFinished(() => setKeepAlive.mockRestore())
    const { one, other, next } = await pair()
    const delays = () => new Set(setKeepAlive.mock.calls.map(([, delayMs]) => delayMs))
    expect(delays()).toEqual(new Set([360_000]))
    const report = next()
    const { record } = other.list['node'].engine.self
    one.list['node']['watches'].open({ record, keepAliveMs: 180_000, reported: () => undefined })
    await report
    expect(delays()).toEqual(new Set([360_000, 180_000]))
  })

  it.each([
    ['closed', (socket: Socket) => socket.destroy()],
    ['ended', (socket: Socket) => socket.resetAndDestroy()],
  ])('tells an orderly close from a reset, and reports %s', async (expected, end) => {
    if (expected === 'ended') needs('TCP resets')
    const { other, next } = await pair()
    const report = next()
    for (const stream of other.list['node']['watches']['inbound']) end(stream.socket)
    expect(await report).toBe(expected)
  })

  it('is released when the watched member shuts down', async () => {
    const { other, next } = await pair()
    const report = next()
    await other.list.shutdown()
    expect(await report).toBe('failed')
  })

  it('is accepted only if it has the right key and member name, and the watched member has crashWatch on', async () => {
    const keyed = await start('a', { secretKey: new Uint8Array(16) })
    expect((await watch(keyed.list)).answer).not.toBe(HELD)
    const { list } = await start('b')
    expect((await watch(list, 'c')).answer).toBeUndefined()
    expect((await watch(list)).answer).toBe(HELD)
    expect((await watch((await start('c', { crashWatch: false })).list)).answer).not.toBe(HELD)
  })

  it('does not count towards maxStreams, and the oldest such connection is released when there are too many', async () => {
    const { list } = await start('a', { maxStreams: 1 }, 1)
    const held = []
    while (held.length <= limits.watchers) held.push(await watch(list))
    expect(held.map(({ answer }) => answer)).toEqual(held.map(() => HELD))
    expect([...(await held[0].stream.read())]).toEqual([RELEASED])
    const other = await start('b')
    await other.list.join([`${host}:${list.bound.port}`])
    expect(list.stats().rejected.overload ?? 0).toBe(0)
  })
})
