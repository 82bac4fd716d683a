import { describe, expect, it } from 'vitest'
import { Network } from './network.ts'

const seeds = Array.from({ length: 20 }, (_, index) => index + 1)

/** Two with a link, each seed at another moment between two probes. */
function linked(seed) {
  const network = new Network(seed)
  const [a, b] = network.meet('a', 'b')
  b.subscribe('t')
  a.publish('t', 'first')
  network.run(6_000 + 97 * seed)
  const state = () => [a.links.liveness.canReach('b'), a.links.liveness.isLost(network.now, 'b')]
  return { network, a, b, state }
}

describe('a link', () => {
  it('is replaced within 3 s if a firewall silently drops its packets, and loses no message', () => {
    for (const seed of seeds) {
      const { network, a, b } = linked(seed)
      for (const end of [...a.ends, ...b.ends]) end.abandon(true)
      if (seed % 2 === 0) a.publish('t', 'second')
      network.run(2_950)
      if (seed % 2 === 1) a.publish('t', 'second')
      a.ask('b', 'one')
      network.run(50)
      expect([seed, b.log('t'), a.answers]).toEqual([seed, ['first', 'second'], ['one, says b']])
    }
  })

  it('stays open while a handler takes a minute', () => {
    const { network, a, b, state } = linked(1)
    a.ask('b', 'keep waiting')
    for (let step = 0; step < 600; step++) {
      network.run(100)
      expect(state()).toEqual([true, false])
    }
    expect([a.answers, b.cancelled]).toEqual([[], []])
  })

  it('stays open while a slow network is still delivering buffered data', () => {
    const network = new Network()
    const [a, b] = network.meet('a', 'b')
    b.subscribe('t')
    a.publish('t', 'first')
    network.run(1_000)
    const [end] = a.ends
    const write = end.write.bind(end)
    let freeAt = 0
    // 100 kB a second.
    end.write = (frame) => {
      freeAt = Math.max(freeAt, network.now) + frame.length / 100
      network.after(freeAt - network.now, () => write(frame))
    }
    for (let count = 0; count < 100; count++) a.publish('t', 'x'.repeat(10_000))
    network.run(11_000)
    expect([b.log('t').length, end.isOpen]).toEqual([101, true])
  })

  it.each(['a', 'b'])(
    'stays open and keeps its pending requests while the event loop of member "%s" is blocked',
    (name) => {
      for (const seed of seeds) {
        const { network, a, b, state } = linked(seed)
        a.ask('b', 'keep waiting')
        network.find(name).block(400 * seed)
        network.run(400 * seed + 1_000)
        expect([seed, a.answers, b.cancelled, state()]).toEqual([seed, [], [], [true, false]])
      }
    },
  )
})

describe('a peer whose packets are dropped', () => {
  it('counts as unreachable within 2.5 s and as lost within 4.5 s, triggers an "unreachable" report within 10 s, and recovers once packets get through', {
    tags: 'slow',
  }, () => {
    for (const seed of seeds) {
      const { network, a, state } = linked(seed)
      network.setCut('a', 'b', true)
      network.run(2_510)
      expect(state()[0]).toBe(false)
      network.run(2_000)
      for (let ms = 4_500; ms < 40_000; ms += 500) {
        expect([ms, state()]).toEqual([ms, [false, true]])
        if (ms >= 10_000) expect(a.unreachable).toEqual(['b'])
        network.run(500)
      }
      network.setCut('a', 'b', false)
      network.run(8_500)
      expect(state()).toEqual([true, false])
    }
  })

  it('is detected as unreachable even if it never had an open link, and is still redialled after our request has timed out', () => {
    const network = new Network()
    network.walled.add('b')
    const [a] = network.meet('a', 'b')
    a.ask('b', 'one', [], 100)
    network.run(1_010)
    expect(a.links.liveness.canReach('b')).toBe(false)
    network.run(7_000)
    expect(a.unreachable).toEqual(['b'])
    network.walled.clear()
    network.run(5_000)
    expect(a.links.liveness.canReach('b')).toBe(true)
  })
})

describe('a peer that gossip has declared failed for a while', () => {
  /** The peer is silent for 10 s, and gossip reports its return just before it can answer. */
  function returned(seed, silence) {
    const { network, a, b } = linked(seed)
    silence(network, b)
    // By then the second dial has begun, and it outlasts the absence.
    network.run(7_900)
    a.misses('b')
    network.run(2_100)
    a.sees('b')
    return { network, a }
  }

  it('is not reported as unreachable for the time in which it was away', { tags: 'slow' }, () => {
    for (const seed of seeds) {
      const { network, a } = returned(seed, (_, b) => b.block(10_400))
      network.run(20_000)
      expect([seed, a.unreachable]).toEqual([seed, []])
    }
  })

  it('is reported 8 s after its return if its links are still cut', { tags: 'slow' }, () => {
    for (const seed of seeds) {
      const { network, a } = returned(seed, (network) => network.setCut('a', 'b', true))
      network.run(8_010)
      expect([seed, a.unreachable]).toEqual([seed, ['b']])
    }
  })
})
