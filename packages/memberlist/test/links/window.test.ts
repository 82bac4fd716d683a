import { describe, expect, it } from 'vitest'
import { encodeFrame } from '../../src/links/frame.ts'
import { behindLine, text } from './line.ts'
import { Network } from './network.ts'

describe.each([5, 6])('a line of 64 kbit/s for each peer of version %i', (version) => {
  it.each([1, 4])('carries a large message to %i of them at nearly its rate', (peers) => {
    const { a, others, msUntil } = behindLine(64 * peers, { peers, version })
    a.publish('t', text(400_000))
    expect(msUntil(() => others.every((each) => each.delivered.length === 2))).toBeLessThan(60_000)
    expect(a.slow).toEqual([])
  })

  it.each([1_000, 100_000, 300_000])('lets responses pass messages of %i bytes', (bytes) => {
    const { network, a, b, msUntil } = behindLine(128, { peers: 2, version })
    for (let sent = 0; sent < 600_000; sent += bytes) a.publish('t', text(bytes))
    const waits = Array.from({ length: 20 }, (_, index) => {
      network.run(100)
      b.ask('a', 'one')
      return msUntil(() => b.answers.length > index)
    })
    expect(new Set(b.answers)).toEqual(new Set(['one, says a']))
    expect(waits[0]).toBeLessThan(3_000)
    expect(Math.max(...waits.slice(2))).toBeLessThan(1_500)
  })

  it('lets an unordered message pass earlier requests, and no later request pass that message', () => {
    const { network, a, b, msUntil } = behindLine(64, { version })
    const send = (bytes, priority) => {
      const content = { form: 1, data: Buffer.alloc(bytes, 'x') }
      a.links.requests.send(network.now, 'b0', 'h', content, priority)
    }
    send(30_000, 'ordered')
    for (let count = 0; count < 40; count++) send(2_000, 'unordered')
    a.send('b0', 'last')
    msUntil(() => b.requests.length === 42)
    expect(b.requests[0].data).toHaveLength(2_000)
    expect(b.requests.at(-1).data).not.toHaveLength(2_000)
  })

  it('lets no message overtake earlier requests', () => {
    const { a, b, msUntil } = behindLine(64, { version })
    for (let count = 0; count < 3; count++) a.send('b0', text(50_000))
    a.publish('t', 'news')
    msUntil(() => b.delivered.length === 2)
    expect(b.requests).toHaveLength(3)
  })
})

describe('a transfer on a slow line', () => {
  it('counts as moving at both ends until it is over, whatever small requests follow', () => {
    const { network, a, b } = behindLine(64)
    const stalls = () => [
      a.links.liveness.stalledMs(network.now, 'b0'),
      b.links.liveness.stalledMs(network.now, 'a'),
    ]
    for (let count = 0; count < 200; count++) a.publish('t', text(1_000))
    network.run(20_000)
    expect(Math.max(...stalls())).toBeLessThan(1_000)
    for (let count = 0; count < 200; count++) {
      a.ask('b0', text(100))
      network.run(200)
    }
    expect(Math.min(...stalls())).toBeGreaterThan(20_000)
  })

  it('keeps its link if the line was fast when the frames were written', () => {
    const { network, a, b, up, end } = behindLine(100_000)
    a.publish('t', text(1_000_000))
    network.run(2_000)
    up.kbitPerSecond = 64
    a.publish('t', text(300_000))
    network.run(7_000)
    expect(a.links.liveness.stalledMs(network.now, 'b0')).toBeLessThan(1_000)
    network.run(43_000)
    expect(b.delivered).toHaveLength(3)
    expect(end.isOpen).toBe(true)
  })

  it.each([24, 56])('causes one warning with the rate at %i kbit/s, and still ends', (rate) => {
    const { network, a, b } = behindLine(rate)
    a.publish('t', text(200_000))
    network.run(90_000)
    expect(a.slow).toEqual([{ peer: 'b0', kbitPerSecond: expect.closeTo(rate, -1) }])
    expect(b.delivered).toHaveLength(2)
  })

  it('is given up 15 s after the line was cut', () => {
    const { network, a, end, msUntil } = behindLine(64)
    a.publish('t', text(400_000))
    network.run(5_000)
    network.setCut('a', 'b0', true)
    expect(msUntil(() => !end.isOpen)).toBeLessThan(16_000)
  })

  it('does not delay noticing a cut once it is over', () => {
    const { network, a, msUntil } = behindLine(64)
    a.publish('t', text(80_000))
    network.run(16_000)
    network.setCut('a', 'b0', true)
    expect(msUntil(() => !a.links.liveness.canReach('b0'))).toBeLessThan(2_520)
  })
})

describe('a peer that only trickles loses its link', () => {
  it('if it sends tiny parts', () => {
    const { network, end } = behindLine(1_000)
    for (let second = 0; second < 65; second++) {
      end.write(encodeFrame({ type: 'part', lane: 1, left: 1e6 - second, data: Uint8Array.of(0) }))
      network.run(1_000)
    }
    expect(end.isOpen).toBe(false)
  })

  it('if it never completes a frame', () => {
    const { network, a, b, end } = behindLine(1_000)
    a.block(100_000)
    const isLinked = Array.from({ length: 80 }, () => {
      end.other.arrivedBytes++
      network.run(1_000)
      return b.links.liveness.hasLink('a')
    })
    expect([isLinked[30], isLinked[79]]).toEqual([true, false])
  })
})

describe('a fast line', () => {
  it('needs nothing more from the publisher once a publish has completed', () => {
    const { network, a, b, msUntil } = behindLine(1_000_000)
    a.publish('t', text(60_000))
    msUntil(() => a.settled.length === 2)
    a.block(5_000)
    network.run(100)
    expect(b.delivered).toHaveLength(2)
  })

  it.each([1, 15, 75])('needs nothing more either if a subscriber %i ms away is blocked', (ms) => {
    const { network, a, b, msUntil } = behindLine(100_000, { delayMs: ms })
    b.block(1_800)
    for (let count = 0; count < 120; count++) a.publish('t', text(1_000))
    msUntil(() => a.settled.length === 121)
    a.block(5_000)
    network.run(2_000)
    expect(b.delivered).toHaveLength(121)
  })

  it('needs nothing more either if a slow handshake has already delayed a publish', () => {
    const network = new Network(1, {}, [1, 1])
    const [a, b] = network.meet('a', 'b')
    b.subscribe('t')
    b.block(1_500)
    a.publish('t', 'first')
    network.run(4_000)
    b.block(1_800)
    a.publish('t', text(100_000))
    while (a.settled.length < 2) network.run(10)
    a.block(5_000)
    network.run(2_000)
    expect(b.delivered).toHaveLength(2)
  })

  it('delays the publisher only once if a very distant subscriber is blocked', () => {
    const { network, a, b } = behindLine(100_000, { delayMs: 250 })
    b.block(10_000)
    for (let count = 0; count < 3; count++) {
      a.publish('t', text(50_000))
      network.run(1_500)
    }
    expect(a.settled.slice(2).map(({ afterMs }) => afterMs)).toEqual([0, 0])
  })

  it('completes no publish while its pipe still delays what the window has released', () => {
    const { network, a } = behindLine(1_000_000)
    const { connection } = a.links.connector.peer('b0').link
    connection.pipe.markDelayed = () => (connection.pipe.isDelaying = true)
    a.publish('t', text(60_000))
    network.run(500)
    expect(a.settled).toHaveLength(1)
    connection.pipe.isDelaying = false
    a.links.drained(network.now, connection)
    expect(a.settled).toHaveLength(2)
  })

  it('takes a whole first window from both sides, although they were blocked in the handshake', () => {
    const network = new Network(1, {}, [1, 1])
    const [a, b] = network.meet('a', 'b')
    b.block(300)
    a.ask('b', 'one')
    network.run(100)
    a.block(500)
    network.run(3_000)
    for (const [from, to] of [
      [a, b],
      [b, a],
    ]) {
      from.ask(to.name, text(15_000))
      expect(from.links.connector.peer(to.name).link.hasSentAllParts).toBe(true)
    }
  })

  it('carries a first megabyte in three turns of a busy sender', () => {
    const { network, a, b } = behindLine(1_000_000, { delayMs: 1 })
    for (let count = 0; count < 100; count++) a.publish('t', text(10_000))
    for (let turn = 0; turn < 3; turn++) {
      a.block(200)
      network.run(200.5)
    }
    expect(b.delivered).toHaveLength(101)
  })

  it('lets no request overtake earlier small messages', () => {
    const { network, a, b, msUntil } = behindLine(1_000_000)
    for (let count = 0; count < 100; count++) a.publish('t', text(1_000))
    a.ask('b0', 'one')
    msUntil(() => b.requests.length > 0)
    expect(b.delivered).toHaveLength(101)
    expect(network.refusals).toBe(0)
  })

  it('is not taken for a slow one because the receiver is busy', () => {
    const { network, a, b } = behindLine(1_000_000, { delayMs: 1 })
    for (let count = 0; count < 100; count++) a.publish('t', text(10_000))
    for (let turn = 0; turn < 6; turn++) {
      b.block(1_000)
      network.run(1_000.5)
    }
    expect(b.delivered).toHaveLength(101)
  })

  it('is filled although the peer is distant', { tags: 'slow' }, () => {
    const { a, b, msUntil } = behindLine(50_000, { delayMs: 75 })
    a.publish('t', text(12_500_000))
    expect(msUntil(() => b.delivered.length === 2)).toBeLessThan(3_500)
  })

  it('has at most 256 KiB of a lane in flight to an earlier release', { tags: 'slow' }, () => {
    const { a, b, msUntil } = behindLine(50_000, { delayMs: 75, version: 5 })
    a.publish('t', text(20 * 256 * 1024))
    expect(msUntil(() => b.delivered.length === 2)).toBeGreaterThan(20 * 150)
    expect(b.delivered).toHaveLength(2)
  })
})
