import { describe, expect, it } from 'vitest'
import { encodeFrame } from '../../src/links/frame.ts'
import { Network, type Process } from './network.ts'

/** Two that see each other; b listens to a. */
function pair(limits = {}): { network: Network; a: Process; b: Process } {
  const network = new Network(1, limits)
  const [a, b] = network.meet('a', 'b')
  b.subscribe('t')
  a.publish('t', 'first')
  network.run(1_000)
  return { network, a, b }
}

function publishAll(process: Process, ...texts: readonly string[]): void {
  for (const text of texts) process.publish('t', text)
}

describe('a subscriber', () => {
  it("receives each publisher's messages in the order of publishing", () => {
    const network = new Network()
    const [a, b, c] = network.meet('a', 'b', 'c')
    c.subscribe('t')
    for (const number of [1, 2, 3]) {
      a.publish('t', `a${number}`)
      b.publish('t', `b${number}`)
      network.run(3)
    }
    network.run(1_000)
    const from = (name: string) => c.log('t').filter((text) => text.startsWith(name))
    expect([from('a'), from('b')]).toEqual([
      ['a1', 'a2', 'a3'],
      ['b1', 'b2', 'b3'],
    ])
  })

  it('gets neither messages nor a gap notification for the time before it subscribed', () => {
    const { network, a, b } = pair()
    b.subscribe('new')
    a.publish('new', 'after')
    const [c] = network.meet('c')
    c.sees('a')
    a.sees('c')
    network.run(5_000)
    c.subscribe('t')
    network.run(1_000)
    expect([b.log('new'), c.log('t')]).toEqual([['after'], []])
  })

  it('misses no message when its connection breaks', () => {
    const { network, a, b } = pair()
    for (const end of [...a.ends]) end.reset()
    publishAll(a, 'while it is broken')
    network.run(2_000)
    expect(b.log('t')).toEqual(['first', 'while it is broken'])
  })

  it("is notified of a gap if more messages were published during an outage than the publisher's log can hold", () => {
    const { network, a, b } = pair({ logBytes: 1 })
    network.setCut('a', 'b', true)
    for (const end of [...a.ends, ...b.ends]) end.reset()
    publishAll(a, 'lost', 'lost', 'lost', 'kept')
    network.run(1_000)
    network.setCut('a', 'b', false)
    network.run(20_000)
    expect(b.log('t')).toEqual(['first', '(gap a: missed)', 'kept'])
  })

  it('gets one gap notification when a publisher becomes unreachable, and no second one if the link recovers with no messages missed', () => {
    const { network, b } = pair()
    network.setCut('a', 'b', true)
    network.run(14_000)
    expect(b.log('t')).toEqual(['first'])
    network.run(30_000)
    network.setCut('a', 'b', false)
    network.run(20_000)
    expect(b.log('t')).toEqual(['first', '(gap a: silent)'])
  })

  it('is notified of a gap when a publisher fails, but not when it leaves gracefully', () => {
    const crashed = pair()
    crashed.a.crash()
    crashed.b.misses('a')
    crashed.network.run(1_000)
    expect(crashed.b.log('t')).toEqual(['first', '(gap a: failed)'])

    const left = pair()
    publishAll(left.a, 'last')
    left.a.links.leave(left.network.now)
    left.network.run(1_000)
    left.a.crash()
    left.b.misses('a')
    left.network.run(20_000)
    expect(left.b.log('t')).toEqual(['first', 'last'])
  })
})

describe('a publisher that exits abruptly', () => {
  it('either delivers its last message or causes a gap notification, whichever step of a reconnect the exit interrupts', {
    tags: 'slow',
  }, () => {
    for (let delayMs = 0; delayMs < 400; delayMs += 5) {
      const { network, a, b } = pair()
      // Every real kernel takes a handshake, a round of padding and a short message.
      network.network.throttle(a.index, { kbitPerSecond: 1_000_000, sendBufferBytes: 16_384 })
      for (const end of [...a.ends]) end.reset()
      a.publish('t', 'last')
      network.run(delayMs)
      a.exit()
      network.run(100)
      b.misses('a')
      network.run(20_000)
      expect([delayMs, b.log('t').length]).toEqual([delayMs, 2])
    }
  })
})

describe('a member', () => {
  it('closes the link of a peer that exceeds the limit of subscriptions', () => {
    const { network, a, b } = pair({ subscriptions: 2 })
    b.subscribe('second')
    network.run(100)
    expect([network.refusals, a.ends.size]).toEqual([0, 1])
    const announcement = { topic: 'third', id: 3, have: undefined, elapsedMs: 0 }
    for (const end of b.ends) end.write(encodeFrame({ type: 'subscribe', announcement }))
    network.run(50)
    expect(network.refusals).toBe(1)
  })

  it('opens no connection until a message is published', () => {
    const network = new Network()
    const [a, b, c] = network.meet('a', 'b', 'c')
    for (const each of [a, b, c]) each.subscribe('t')
    network.run(10_000)
    expect([a, b, c].map(({ ends }) => ends.size)).toEqual([0, 0, 0])
    a.publish('t', 'now')
    network.run(1_000)
    expect([a, b, c].map(({ ends }) => ends.size)).toEqual([2, 1, 1])
  })

  it('warns once if it has more peers than its link limit allows, and rotates its links so that every peer gets each message within 10 s', () => {
    const network = new Network(1, { links: 2 })
    const [a, ...others] = network.meet('a', 'b', 'c', 'd', 'e')
    for (const each of others) each.subscribe('t')
    for (let number = 0; number < 40; number++) {
      a.publish('t', String(number))
      network.run(500)
      expect(a.links.states(network.now).length).toBeLessThanOrEqual(2)
    }
    network.run(30_000)
    const all = Array.from({ length: 40 }, (_, number) => String(number))
    for (const each of others) {
      expect(each.log('t')).toEqual(all)
      for (const [number, { at }] of (each.heard.get('t') ?? []).entries()) {
        expect(at - number * 500).toBeLessThan(10_000)
      }
    }
    expect(a.crowded).toBe(1)
    expect([a, ...others].flatMap(({ unreachable }) => unreachable)).toEqual([])
  })

  it('still exchanges messages over an outgoing connection if its firewall blocks incoming ones', () => {
    const network = new Network()
    network.walled.add('b')
    const [a, b] = network.meet('a', 'b')
    for (const each of [a, b]) each.subscribe('t')
    for (const each of [a, b]) each.publish('t', each.name)
    network.run(3_000)
    expect([a.log('t'), b.log('t')]).toEqual([['b'], ['a']])
  })

  it('reports an unreachable member once per outage', () => {
    const { network, a, b } = pair()
    const cutFor = (ms: number): void => {
      network.setCut('a', 'b', true)
      for (const end of a.ends) end.close()
      network.run(ms)
      network.setCut('a', 'b', false)
      network.run(10_000)
    }
    cutFor(3_000)
    expect(a.unreachable).toEqual([])
    cutFor(60_000)
    expect(a.unreachable).toEqual([b.name])
    cutFor(60_000)
    expect(a.unreachable).toEqual([b.name, b.name])
  })

  it('backs off and reports the peer if every link breaks as soon as it opens', () => {
    const { network, a, b } = pair()
    let opened = 0
    for (const end = network.now + 60_000; network.now < end; network.run(10)) {
      if (a.links.states(network.now).length === 0) continue
      opened++
      for (const each of a.ends) each.reset()
    }
    expect(opened).toBeLessThan(40)
    expect([...a.unreachable, ...b.unreachable]).not.toEqual([])
  })

  it('ends up with one connection per peer when all members publish at once', () => {
    const network = new Network()
    const all = network.meet('a', 'b', 'c', 'd')
    for (const each of all) each.subscribe('t')
    for (const each of all) each.publish('t', each.name)
    network.run(2_000)
    expect(all.map(({ ends }) => ends.size)).toEqual([3, 3, 3, 3])
    expect(all.map((each) => each.log('t').length)).toEqual([3, 3, 3, 3])
  })
})

describe('a publisher', () => {
  it('learns how many subscribers a message has once it has written the message to every link', () => {
    const network = new Network()
    const [a, b] = network.meet('a', 'b', 'c')
    b.subscribe('t')
    a.publish('t', 'first')
    expect(a.settled).toEqual([])
    network.run(900)
    expect(a.settled).toMatchObject([{ receivers: 1 }])
    a.publish('t', 'second')
    expect(a.settled).toMatchObject([{}, { afterMs: 0, receivers: 1 }])
  })

  it('learns immediately that its message has no receivers if it has no peers', () => {
    const alone = new Network().start('a')
    alone.publish('t', 'to nobody')
    expect(alone.settled).toEqual([{ afterMs: 0, receivers: 0 }])
  })

  it('waits one second for an unreachable peer, but only for the first message', () => {
    const { network, a } = pair()
    a.sees('nobody')
    network.run(2_000)
    for (const text of ['one', 'two', 'three']) {
      a.publish('t', text)
      network.run(1_500)
    }
    expect(a.settled.slice(1)).toEqual([
      { afterMs: expect.closeTo(1_000, -1) as number, receivers: 1 },
      { afterMs: 0, receivers: 1 },
      { afterMs: 0, receivers: 1 },
    ])
  })
})

it('a publisher reports zero receivers for a message that is dropped from its log before being sent', () => {
  const network = new Network(1, { logBytes: 600, waitingBytes: 100 })
  network.logShareBytes = 3_000
  const [a, b] = network.meet('a', 'b')
  b.subscribe('t')
  a.publish('t', 'first')
  network.run(1_000)
  const texts = Array.from({ length: 30 }, (_, number) => `${number}`.padEnd(100, '.'))
  for (const text of texts) a.publish('t', text)
  network.run(1_000)
  const arrived = texts.map((text) => (b.log('t').includes(text) ? 1 : 0))
  expect(arrived).toContain(0)
  expect(a.settled.slice(1).map(({ receivers }) => receivers)).toEqual(arrived)
})
