// @module-tag simulation
import { describe, expect, it, vi } from 'vitest'
import { limits, type Memberlist } from '../../src/index.ts'
import type { StreamConnection } from '../../src/transport/transport.ts'
import { writeUserStreamHeader } from '../../src/wire/user.ts'
import { Writer } from '../../src/wire/writer.ts'
import { noise } from './bytes.ts'
import { failure } from './errors.ts'
import { addressOf, settle, VirtualCluster } from './virtual-cluster.ts'

const quiet = { pushPullIntervalMs: 0, reconnectIntervalMs: 0, enableCompression: false }
const ONE = Uint8Array.of(1)

function times<Result>(length: number, act: () => Result): Result[] {
  return Array.from({ length }, act)
}

function sendersAt(list: Memberlist): (string | undefined)[] {
  const senders: (string | undefined)[] = []
  list.on('message', ({ from }) => senders.push(from?.name))
  return senders
}

/** A port that accepts streams and does not read them, as that of a frozen process. */
async function barePort(cluster: VirtualCluster, host = '10.6.6.6') {
  const port = await cluster.network.transport({ host, port: 1 })
  const accepted: StreamConnection[] = []
  port.start({
    packet: () => undefined,
    stream: (each) => accepted.push(each),
    failed: () => undefined,
  })
  const open = (to: Memberlist, count: number) =>
    Promise.all(times(count, () => port.dial(to.bound, { timeoutMs: 1_000 })))
  return Object.assign(port, { accepted, open })
}

function unnamedMessage(length: number): Uint8Array {
  const writer = new Writer(length + 32)
  writeUserStreamHeader(writer, length)
  writer.raw(new Uint8Array(length))
  return writer.view()
}

/** Go opens all streams first, gives no name, and reads no answer. */
async function sendAsGo(
  cluster: VirtualCluster,
  host: string,
  to: Memberlist,
  count = 1,
  length = 1,
) {
  await using port = await barePort(cluster, host)
  const message = unnamedMessage(length)
  const streams = await port.open(to, count)
  await cluster.finish(
    Promise.allSettled(streams.map((each) => each.write(message).then(() => each.close()))),
  )
  await settle()
}

describe('a burst of sendReliable messages', () => {
  it('uses many streams although its busy sender needs seconds to compress a message', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { ...quiet, enableCompression: true })
    await using port = await cluster.network.transport({ host: '10.6.6.6', port: 1 })
    port.start({ stream: (each) => void each.read().then(() => each.close()) })
    let isDone = false
    const calls = times(4, () => a.sendReliable(port.local, new Uint8Array(1_000_000)))
    const sent = Promise.all(calls).finally(() => (isDone = true))
    let maxStreams = 0
    while (!isDone) {
      await new Promise((resolve) => setImmediate(resolve))
      vi.advanceTimersByTime(500)
      maxStreams = Math.max(maxStreams, port.counters.streamsOpen)
    }
    await sent
    expect(maxStreams).toBeGreaterThanOrEqual(3)
  })

  it('is delivered before the sender leaves, even if the calls are not awaited', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'], quiet)
    const heard = sendersAt(a)
    a.on('leave', () => heard.push('leave'))
    void Promise.allSettled(times(200, () => b.sendReliable('a', ONE)))
    await cluster.finish(b.leave().then(() => b.shutdown()))
    expect(heard.indexOf('leave')).toBe(200)
  })

  it.each([
    [0, 1_000],
    [1, 5_000],
    [200, 5_000],
  ])(
    'takes at most half the timeout of leave(): with %i messages pending to a frozen peer, the sender leaves within %i ms',
    async (count, ms) => {
      await using cluster = new VirtualCluster()
      const [a] = await cluster.startAll(['a', 'b'], { ...quiet, tcpTimeoutMs: 10_000 })
      await using frozen = await barePort(cluster)
      void Promise.allSettled(times(count, () => a.sendReliable(frozen.local, ONE)))
      const left = vi.fn()
      void a.leave({ timeoutMs: 8_000 }).then(left)
      await cluster.elapse(ms)
      expect(left).toHaveBeenCalled()
    },
  )

  it('arrives exactly once from several senders, although the receiver refuses streams', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { ...quiet, maxStreams: 4 })
    const senders = [await cluster.start('b', quiet), await cluster.start('c', quiet)]
    const heard = sendersAt(a)
    await cluster.finish(
      Promise.all(senders.flatMap((each) => times(30, () => each.sendReliable(a.bound, ONE)))),
    )
    expect(a.stats().rejected.overload).toBeGreaterThan(0)
    expect(heard).toHaveLength(60)
  })

  it.each([
    ['more streams than maxStreams', 300, 1],
    ['more bytes than all streams may hold', 600, 300_000],
  ])('arrives completely from a Go sender, even if it needs %s', async (_what, count, length) => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'], { ...quiet, tcpTimeoutMs: 10_000 })
    const heard = sendersAt(a)
    await sendAsGo(cluster, b.local.host, a, count, length)
    await cluster.elapse(100)
    expect(heard).toHaveLength(count)
  })

  it('does not hold up a message from another host when the burst comes from a Go sender', async () => {
    await using cluster = new VirtualCluster()
    const [a, b, c] = await cluster.startAll(['a', 'b', 'c'], quiet)
    const heard = sendersAt(a)
    a.once('message', () => void c.sendReliable('a', ONE))
    await sendAsGo(cluster, b.local.host, a, 200)
    await cluster.until(() => heard.length === 201)
    expect(heard.indexOf('c')).toBeLessThan(50)
  })

  it('opens only a few streams and times out if the peer is frozen, without delaying messages to other peers', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a', 'b'], { ...quiet, tcpTimeoutMs: 200 })
    await using frozen = await barePort(cluster)
    const codes: string[] = []
    void times(limits.userStreams, () =>
      a.sendReliable(frozen.local, ONE).catch(({ code }) => codes.push(code)),
    )
    await a.sendReliable('b', ONE)
    expect([frozen.accepted.length, codes]).toEqual([12, []])
    await cluster.elapse(450)
    expect(codes).toEqual(times(limits.userStreams, () => 'ERR_TIMEOUT'))
  })

  it('may take longer than tcpTimeoutMs as long as a slow peer keeps reading', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { ...quiet, tcpTimeoutMs: 100 })
    await using slow = await barePort(cluster)
    let sent = 0
    void times(60, () => a.sendReliable(slow.local, ONE).then(() => sent++))
    for (let round = 0; round < 5; round++) {
      await cluster.elapse(60)
      for (const each of slow.accepted.splice(0)) void each.close()
    }
    await settle()
    expect(sent).toBe(60)
  })

  it('does not time out on a waiting stream as long as the peer keeps reading earlier streams', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { ...quiet, tcpTimeoutMs: 100 })
    await using slow = await barePort(cluster)
    const sent = Promise.allSettled(times(30, () => a.sendReliable(slow.local, ONE)))
    for (let round = 0; round < 30; round++) {
      await cluster.elapse(80)
      void slow.accepted.shift()?.close()
    }
    expect((await sent).filter(({ status }) => status === 'rejected')).toEqual([])
  })

  it('fails only the one message whose stream is stuck for tcpTimeoutMs, and delivers the later messages', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { ...quiet, tcpTimeoutMs: 100 })
    await using peer = await barePort(cluster)
    const codes: string[] = []
    void times(8, () => a.sendReliable(peer.local, ONE).catch(({ code }) => codes.push(code)))
    for (let round = 0; round < 7; round++) {
      await cluster.elapse(10)
      void peer.accepted.pop()?.close()
    }
    await cluster.elapse(40)
    expect(codes).toEqual(['ERR_TIMEOUT'])
  })

  it.each([
    [80, 'the peer is distant', () => new Promise((resolve) => setTimeout(resolve, 40))],
    [12, 'this process is busy', () => void vi.advanceTimersByTime(10)],
  ])('uses %i streams if connecting is slow because %s', async (streams, _why, delay) => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', quiet)
    await using far = await barePort(cluster)
    const { transport } = a['node']
    const dial = transport.dial.bind(transport)
    vi.spyOn(transport, 'dial').mockImplementation(async (to, options) => {
      await delay()
      return dial(to, options)
    })
    void Promise.allSettled(times(81, () => a.sendReliable(far.local, ONE)))
    await cluster.elapse(50)
    await far.accepted.shift()?.close()
    await cluster.elapse(50)
    expect(far.accepted).toHaveLength(streams)
  })

  it('stops waiting when the signal fires or the member shuts down', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', quiet)
    await using frozen = await barePort(cluster)
    const burst = times(30, () => a.sendReliable(frozen.local, ONE).catch(({ code }) => code))
    const stop = new AbortController()
    const last = a.sendReliable(frozen.local, ONE, { signal: stop.signal })
    await settle()
    stop.abort()
    await failure('ERR_ABORTED', last)
    await a.shutdown()
    expect(new Set(await Promise.all(burst))).toEqual(new Set(['ERR_CLOSED']))
  })
})

describe('a steady flow of sendReliable messages', () => {
  /** In each round of 100 ms, the peer finishes up to `reads` of its open streams. */
  async function flow(cluster: VirtualCluster, reads = Number.POSITIVE_INFINITY) {
    const a = await cluster.start('a', { ...quiet, tcpTimeoutMs: 1_000 })
    const peer = await barePort(cluster)
    const seen = { sent: 0, errors: [] as string[], mostStreams: 0 }
    const send = () =>
      a.sendReliable(peer.local, ONE).then(
        () => seen.sent++,
        ({ code }) => seen.errors.push(code),
      )
    const run = async (rounds: number, callsEach: number) => {
      for (let round = 0; round < rounds; round++) {
        void times(callsEach, send)
        await cluster.elapse(100)
        seen.mostStreams = Math.max(seen.mostStreams, peer.accepted.length)
        for (const each of peer.accepted.splice(0, reads)) void each.close()
        await settle()
      }
    }
    return { seen, send, run, [Symbol.asyncDispose]: () => peer[Symbol.asyncDispose]() }
  }

  it('uses up to 128 streams if twelve are not enough', async () => {
    await using cluster = new VirtualCluster()
    await using sender = await flow(cluster)
    await sender.run(14, 110)
    await sender.run(4, 0)
    expect(sender.seen).toEqual({ sent: 1_540, errors: [], mostStreams: 128 })
  })

  it('opens more streams even if its send queue is already full at the start', async () => {
    await using cluster = new VirtualCluster()
    await using sender = await flow(cluster)
    await sender.run(1, limits.userStreams + 1)
    await sender.run(4, 30)
    sender.seen.errors.length = 0
    await sender.run(4, 30)
    expect(sender.seen.errors).toEqual([])
  })

  it('uses at most twelve streams if the callers await their messages', async () => {
    await using cluster = new VirtualCluster()
    await using sender = await flow(cluster)
    void times(40, () => sender.send().then(sender.send).then(sender.send))
    await sender.run(10, 0)
    expect(sender.seen).toEqual({ sent: 120, errors: [], mostStreams: 12 })
  })

  it('opens no more streams than a slow peer can read in time', async () => {
    await using cluster = new VirtualCluster()
    await using sender = await flow(cluster, 5)
    await sender.run(30, 10)
    await sender.run(30, 0)
    expect(sender.seen).toMatchObject({ sent: 300, errors: [] })
    expect(sender.seen.mostStreams).toBeLessThan(50)
  })
})

describe('a single sendReliable message', () => {
  it('fails if the receiver cannot decrypt it', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', quiet)
    const b = await cluster.start('b', { ...quiet, secretKey: noise(16) })
    await failure('ERR_PROTOCOL', b.sendReliable(a.bound, ONE))
  })

  it('fails if the receiver stays overloaded', async () => {
    await using cluster = new VirtualCluster()
    const delegate = {
      localState: () => new Promise<Uint8Array>((done) => setTimeout(done, 400, ONE)),
    }
    const a = await cluster.start('a', { ...quiet, maxStreams: 1, delegate })
    const b = await cluster.start('b', { ...quiet, tcpTimeoutMs: 100 })
    b.join([addressOf(a)]).catch(() => undefined)
    await settle()
    const error = await failure('ERR_PROTOCOL', cluster.finish(b.sendReliable(a.bound, ONE)))
    expect(error.message).toContain('too many streams')
    await cluster.elapse(400)
  })

  it('counts as delivered if the receiver shuts down in response to it', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'], quiet)
    a.on('message', () => void a.shutdown())
    await expect(b.sendReliable('a', ONE)).resolves.toBeUndefined()
  })

  it('is delivered although large streams from the same host never finish', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'], { ...quiet, tcpTimeoutMs: 3_000 })
    const heard = sendersAt(a)
    await using stuck = await barePort(cluster, b.local.host)
    for (const each of await stuck.open(a, 9)) {
      each.write(unnamedMessage(100_000).subarray(0, -1)).catch(() => undefined)
    }
    await settle()
    await cluster.finish(b.sendReliable('a', noise(100_000)))
    expect(heard).toEqual(['b'])
  })

  it.each([
    [
      'is attributed to the only member on the sending host',
      ['10.9.0.1', '10.9.0.2', '10.9.0.3'],
      'm1',
    ],
    [
      'has no sender if two members share the sending host',
      ['10.9.0.1', '10.9.0.2', '10.9.0.2'],
      undefined,
    ],
    [
      'has no sender if two other members share this machine',
      ['127.0.0.3', '127.0.0.1', '127.0.0.2'],
      undefined,
    ],
  ])("that omits the sender's name %s", async (_what, hosts, sender) => {
    await using cluster = new VirtualCluster()
    for (const [index, host] of hosts.entries()) {
      const list = await cluster.start(`m${index}`, { ...quiet, at: { host, port: 7_000 + index } })
      if (index > 0) await cluster.join(cluster.members[0], list)
    }
    const heard = sendersAt(cluster.members[0])
    await sendAsGo(cluster, hosts[1], cluster.members[0])
    expect(heard).toEqual([sender])
  })
})
