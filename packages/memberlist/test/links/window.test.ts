import { describe, expect, it } from 'vitest'
import { encodeFrame } from '../../src/links/frame.ts'
import { linkLimits } from '../../src/links/limits.ts'
import { LinkWindow } from '../../src/links/window.ts'
import { behindLine, LAN, text } from './line.ts'
import { Network } from './network.ts'
import { WindowedLine } from './windowed-line.ts'

describe('a line of 64 kbit/s for each peer', () => {
  it.each([1, 4])('carries a large message to %i of them at nearly its rate', (peers) => {
    const { a, others, msUntil } = behindLine(64 * peers, { peers })
    a.publish('t', text(400_000))
    expect(msUntil(() => others.every((each) => each.delivered.length === 2))).toBeLessThan(60_000)
    expect(a.slow).toEqual([])
  })

  it.each([1_000, 100_000, 300_000])('lets responses pass messages of %i bytes', (bytes) => {
    const { network, a, b, msUntil } = behindLine(128, { peers: 2 })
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
    const { network, a, b, msUntil } = behindLine(64)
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
    const { a, b, msUntil } = behindLine(64)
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
})

const MB = 1_000_000
/** A line that has been full for 3 s, and has data for 9 s more. */
const fullLine = (kbitPerSecond, roundTripMs = 30) =>
  new WindowedLine(kbitPerSecond, roundTripMs)
    .send(1_500 * kbitPerSecond)
    .run(3_000)
    .watch()

describe('a lease renewal on a thin line', () => {
  it('waits about a second behind the first burst to a distant peer', () => {
    expect(new WindowedLine(64, 30).send(MB).run(10_000).longestWaitMs).toBeLessThan(1_200)
  })

  it('waits under half a second once the line is measured', () => {
    expect(fullLine(128).run(5_000).longestWaitMs).toBeLessThan(500)
  })

  it('waits no longer because light traffic was confirmed quickly', () => {
    const line = new WindowedLine(128, 30)
    for (let count = 0; count < 20; count++) line.send(2_000).run(300)
    expect(line.send(MB).run(3_000).longestWaitMs).toBeLessThan(1_000)
  })

  it('waits no longer because light traffic once lost a packet', () => {
    const line = new WindowedLine(128, 30).send(2_000).stall(1_500)
    expect(line.send(MB).run(3_000).longestWaitMs).toBeLessThan(1_000)
  })

  it('waits no longer because the first burst lost a packet', () => {
    const line = new WindowedLine(128, 30).send(MB).run(300).stall(1_500)
    expect(line.run(3_000).longestWaitMs).toBeLessThan(1_500)
  })

  it('waits no longer because a later burst lost its first packet', () => {
    const line = fullLine(128).run(15_000).send(2_000).run(1_000)
    expect(line.send(MB).stall(1_500).longestWaitMs).toBeLessThan(1_000)
  })

  it('waits no longer because a satellite delays the first confirmation', () => {
    expect(new WindowedLine(64, 800).send(MB).run(1_500).longestWaitMs).toBeLessThan(1_200)
  })

  it('waits no longer because confirmations queue behind traffic in the other direction', () => {
    const line = fullLine(512, 1)
    line.finish(() => line.stall(1_000, 5).run(700))
    expect(line.longestWaitMs).toBeLessThan(1_000)
  })

  it('waits under a second although the line keeps losing packets', () => {
    const line = fullLine(64)
    line.finish(() => line.stall(1_000).run(700))
    expect(line.longestWaitMs).toBeLessThan(1_000)
  })

  it('waits under half a second on a nearby line that carries the first window in a sample', () => {
    expect(new WindowedLine(2_000, 1).send(MB).run(2_000).longestWaitMs).toBeLessThan(500)
  })
})

describe('a lease renewal on a nearby line of 20 Mbit/s', () => {
  it('waits under a second if the sender is always busy', () => {
    const line = new WindowedLine(20_000, 1).send(20 * MB)
    line.finish(() => line.stall(200))
    expect(line.longestWaitMs).toBeLessThan(1_000)
  })

  it('waits under a second if the peer blocks during a second transfer', () => {
    const line = new WindowedLine(20_000, 1).send(5 * MB).run(3_000)
    expect(
      line
        .send(20 * MB)
        .stall(700)
        .run(2_000).longestWaitMs,
    ).toBeLessThan(1_000)
  })
})

describe('a transfer', () => {
  it('of 20 MB takes five turns of a sender that was too busy for a speed test', () => {
    const line = new WindowedLine(LAN, 1).send(20 * MB)
    expect(line.finish(() => line.stall(200))).toBeLessThanOrEqual(5 * 200)
  })

  it('of 15 kB to a nearby peer does not wait for the speed test', () => {
    expect(new WindowedLine(LAN, 1).send(15_000).heldBytes).toBe(0)
  })

  it('keeps its wide window while the peer is blocked', () => {
    const line = new WindowedLine(LAN, 1)
      .send(MB)
      .run(1_000)
      .send(100 * MB)
    expect(line.window.blockedInMs(line.now, true)).toBe(Number.POSITIVE_INFINITY)
  })

  it('regains its speed after each block of its process', () => {
    const line = fullLine(512)
    expect(line.finish(() => line.stall(1_000).run(700))).toBeLessThan(14_000)
  })

  it('keeps most of its speed on 2 Mbit/s although confirmations come in bunches', () => {
    const line = fullLine(2_000, 1)
    expect(line.finish(() => line.stall(1_000, 20).run(700))).toBeLessThan(15_000)
  })

  it('fills a distant thin line although confirmations come in bunches', () => {
    const line = fullLine(64, 150)
    expect(line.finish(() => line.stall(1_000, 20).run(700))).toBeLessThan(12_000)
  })

  it('of requests reaches the kernel of a nearby peer that blocks before the speed test', () => {
    const { network, a, b, msUntil } = behindLine(LAN, { delayMs: 1, startMs: 0 })
    msUntil(() => a.settled.length > 0, 0.1)
    b.block(10_000)
    a.ask('b0', text(100_000))
    network.run(2_500)
    expect(a.links.connector.peer('b0').link.hasSentAllParts).toBe(true)
  })
})

describe('the verdict that a line is slow, which lets requests and locks pass messages,', () => {
  it('is not given for one block on a fast line', () => {
    const line = new WindowedLine(LAN, 1).send(MB).run(1).stall(500)
    expect(line.run(1_000).slowMs).toBe(0)
  })

  it('is not given if the line keeps up again after one lost packet', () => {
    const line = new WindowedLine(2_000, 30).send(8_000).run(40).stall(500).run(200)
    expect(line.send(8_000).run(1_000).window.wasSlow).toBe(false)
  })

  it('is not given for a full line of 20 Mbit/s', () => {
    expect(fullLine(20_000).run(12_000).window.wasSlow).toBe(false)
  })

  it('outlasts the burst of confirmations after a lost packet', () => {
    expect(fullLine(128).stall(1_000).run(1_000).slowMs).toBe(2_000)
  })

  it('lasts while the kernel drains after a sudden drop', () => {
    const line = fullLine(2_000)
    line.kbitPerSecond = 64
    expect(line.run(20_000).slowMs).toBe(20_000)
  })

  it('lasts until the last data has crossed', () => {
    const line = fullLine(64)
    expect(line.finish() - line.slowMs).toBeLessThan(100)
  })

  it('ends with the transfer', () => {
    expect(fullLine(64).run(10_000).window.isSlow).toBe(false)
  })

  it('ends at once when the line becomes fast', () => {
    const line = fullLine(4_000).send(100 * MB)
    line.kbitPerSecond = 12_000
    expect(line.run(5_000).slowMs).toBeLessThan(500)
  })

  it.each([
    ['during', 0],
    ['after', 10_000],
  ])('holds for locks %s the transfer', (_when, afterMs) => {
    expect(fullLine(64).run(afterMs).window.wasSlow).toBe(true)
  })

  it('holds for the frames that a leaving process still writes', () => {
    const { window } = fullLine(64)
    window.becomeLifted()
    expect(window.isSlow).toBe(true)
  })
})

describe('the warning about a thin line', () => {
  it('is not given for a dip of ten seconds', () => {
    expect(fullLine(24).run(7_000).window.kbitPerSecond).toBeUndefined()
  })
})

describe('the release of a lock, which waits for its writes,', () => {
  const graceMs = ({ window, now }) => window.rampUpMs(now)

  it('waits on while the window to a distant peer is still growing', () => {
    expect(graceMs(new WindowedLine(LAN, 400).send(20 * MB).run(2_000))).toBeGreaterThan(400)
  })

  it.each([128, 20_000])('does not wait on once a line of %i kbit/s is full', (rate) => {
    expect(graceMs(fullLine(rate, 150))).toBe(0)
  })

  it('does not wait on if the window has held nothing back', () => {
    expect(graceMs(new WindowedLine(LAN, 400).send(8_000).run(500))).toBe(0)
  })

  it('does not wait on once the window has stopped growing', () => {
    expect(graceMs(new WindowedLine(10 * LAN, 150).send(1_000 * MB).run(4_000))).toBe(0)
  })
})

describe('a link without a limit', () => {
  const local = () => new LinkWindow(linkLimits, 50, true)

  it('holds nothing back from a process on the same host', () => {
    expect(new WindowedLine(LAN, 1, local()).send(20 * MB).heldBytes).toBe(0)
  })

  it('holds nothing back from an exit, even if the line then turns out thin', () => {
    const line = new WindowedLine(64, 30).send(100_000)
    line.window.becomeLifted()
    expect(line.run(2_000).send(100_000).heldBytes).toBe(0)
  })

  it('writes a burst in one turn of the event loop, without small records', () => {
    expect(local().recordBytes).toBeGreaterThan(MB)
  })

  it('spends no bytes on checkpoints and small parts', () => {
    const { network, a, up } = behindLine(LAN)
    a.links.connector.peer('b0').link.sendAll(network.now)
    const before = up.carriedBytes
    for (let count = 0; count < 20; count++) a.publish('t', text(10_000))
    network.run(10)
    expect(up.carriedBytes - before).toBeLessThan(20 * 10_018)
  })
})
