import { describe, expect, it } from 'vitest'
import { behindLine, LAN, text } from './line.ts'

const near = (kbitPerSecond, options) => behindLine(kbitPerSecond, { delayMs: 0.5, ...options })

/** Returns whether 256 KiB arrive although their sender blocks right after sending them. */
function leavesAtOnce({ network, a, b }) {
  for (let count = 0; count < 32; count++) a.publish('t', text(8_192))
  a.block(6_000)
  network.run(5_000)
  return b.delivered.length === 33
}

/** Runs until the line has carried this much padding. */
function padUntil({ up, msUntil }, bytes) {
  msUntil(() => up.carriedBytes > bytes, 0.1)
}

describe('the first burst on a LAN', () => {
  it('leaves at once', () => {
    expect(leavesAtOnce(near(LAN, { startMs: 10 }))).toBe(true)
  })

  it('leaves at once if it is the response of a worker that then computes', () => {
    const { network, a, b, msUntil } = near(LAN)
    a.ask('b0', text(50_000))
    msUntil(() => b.requests.length > 0, 0.1)
    b.block(6_000)
    network.run(20)
    expect(a.answers).toHaveLength(1)
  })

  it('does not delay its publisher if the subscriber is blocked', () => {
    const { a, b } = near(LAN)
    b.block(6_000)
    a.publish('t', text(30_000))
    expect(a.settled).toHaveLength(2)
  })

  it('leaves at once for a peer in another zone', () => {
    expect(leavesAtOnce(near(100_000, { delayMs: 4.5 }))).toBe(true)
  })

  it('leaves at once soon after a slow handshake', () => {
    const line = near(LAN, { startMs: 0 })
    line.b.block(100)
    line.network.run(120)
    expect(leavesAtOnce(line)).toBe(true)
  })

  it.each(['a', 'b'])('leaves at once although %s was blocked during the padding', (name) => {
    const line = near(LAN, { startMs: 0 })
    padUntil(line, 2_000)
    line[name].block(1_200)
    line.network.run(8_000)
    expect(leavesAtOnce(line)).toBe(true)
  })

  it('leaves at once although a probe went out during the padding', () => {
    const line = near(LAN, { startMs: 0 })
    padUntil(line, 2_000)
    line.a.links.connector.peer('b0').link.probe(line.network.now)
    line.network.run(10)
    expect(leavesAtOnce(line)).toBe(true)
  })
})

describe('the padding of a link', () => {
  it.each([
    ['a LAN', 35_000, LAN, 0.5],
    ['a distant line', 2_000, LAN, 15],
    ['a nearby thin line', 13_000, 128, 0.5],
  ])('and a minute of probes cost %s under %i bytes', (_line, bytes, rate, delayMs) => {
    expect(behindLine(rate, { delayMs, startMs: 60_000 }).up.carriedBytes).toBeLessThan(bytes)
  })

  it('is not sent once the application has measured the line', () => {
    const line = near(LAN, { startMs: 0 })
    padUntil(line, 2_000)
    line.b.block(100)
    line.a.publish('t', text(300_000))
    line.network.run(5_000)
    expect(line.up.carriedBytes).toBeLessThan(305_000)
  })

  it.each([512, 2_000, 6_000])('does not take %i kbit/s for a LAN', (rate) => {
    expect(leavesAtOnce(near(rate, { startMs: 10_000 }))).toBe(false)
  })

  it('delays no request on the slowest line by a second', () => {
    const { network, a } = near(64, { startMs: 0 })
    for (let count = 0; count < 100; count++) {
      a.ask('b0', 'one', a.answers, 1_000)
      network.run(100)
    }
    expect(new Set(a.answers)).toEqual(new Set(['one, says b0']))
  })
})

describe('after padding has stalled a link, as it does on a path that drops large packets', () => {
  function stalled() {
    const line = near(LAN, { startMs: 0 })
    const { network, a } = line
    padUntil(line, 2_000)
    const [end] = a.ends
    network.setCut('a', 'b0', true)
    line.msUntil(() => !end.isOpen)
    network.setCut('a', 'b0', false)
    return line
  }

  it('the next link carries small requests, and no padding', () => {
    const { network, a, up } = stalled()
    const before = up.carriedBytes
    network.run(20_000)
    a.ask('b0', 'one')
    network.run(1_000)
    expect(a.answers).toEqual(['one, says b0'])
    expect(up.carriedBytes - before).toBeLessThan(2_000)
  })

  it("the link to the peer's next process is tested again", () => {
    const { network, a, b } = stalled()
    b.crash()
    const next = network.start('b0')
    next.sees('a')
    next.subscribe('t')
    network.run(20_000)
    a.publish('t', 'first')
    expect(leavesAtOnce({ network, a, b: next })).toBe(true)
  })
})

describe('a shaper that lets the first kilobytes pass at full speed', () => {
  function shaped(passedBytes) {
    const line = near(LAN, { startMs: 0 })
    padUntil(line, passedBytes)
    line.a.links.connector.peer('b0').link.probe(line.network.now)
    line.network.run(0.1)
    line.up.kbitPerSecond = 64
    line.network.run(5)
    return line
  }

  it.each([2_000, 22_000])('lets a response pass a burst after %i bytes', (bytes) => {
    const { network, a, b, msUntil } = shaped(bytes)
    a.publish('t', text(300_000))
    network.run(2_000)
    b.ask('a', 'one')
    expect(msUntil(() => b.answers.length > 0)).toBeLessThan(3_000)
  })

  it('gets no more padding for a while', () => {
    const { network, up } = shaped(2_000)
    network.run(5_000)
    expect(up.carriedBytes).toBeLessThan(13_000)
  })
})
