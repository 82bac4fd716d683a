import { describe, expect, it } from 'vitest'
import { Network } from './network.ts'

const seeds = [1, 2, 3, 4, 5, 6]

function idle(seed = 1, { isWatched = false, delayMs = [1, 20] } = {}) {
  const network = new Network(seed, {}, delayMs)
  const [a, b] = network.meet('a', 'b')
  a.mayIdle = true
  b.mayIdle = !isWatched
  b.subscribe('t')
  a.publish('t', 'first')
  network.run(10_000 + 7_130 * seed)
  const [end] = a.ends
  const forget = () => {
    for (const each of [end, end.other]) each.abandon(true)
  }
  return { network, a, b, end, forget }
}

describe('an idle link', () => {
  it('stays open with a few frames a minute, and causes no gap', () => {
    const { network, a, b, end } = idle()
    a.contacts.length = 0
    network.run(600_000)
    expect(a.contacts.length).toBeLessThan(80)
    expect(end.isOpen).toBe(true)
    expect(b.log('t')).toEqual(['first'])
  })

  it('survives a false failure report at a peer that expects signs of life', () => {
    const { network, b, end } = idle(1, { isWatched: true })
    b.misses('a')
    network.run(25_000)
    expect(end.isOpen).toBe(true)
  })

  it('gives a blocked peer as long as any link does', () => {
    for (const seed of seeds) {
      const { network, a, b } = idle(seed)
      b.block(12_000)
      a.ask('b', 'one')
      network.run(13_000)
      expect(a.answers).toEqual(['one, says b'])
    }
  })

  it('still brings the response of a peer that is leaving', () => {
    for (const seed of seeds) {
      const { network, a } = idle(seed)
      a.ask('b', 'one')
      a.misses('b', false)
      network.run(200)
      expect(a.answers).toEqual(['one, says b'])
    }
  })

  it('notices a cut within 30 s', () => {
    const { network, a } = idle()
    network.setCut('a', 'b', true)
    network.run(30_000)
    expect(a.links.liveness.isLost(network.now, 'b')).toBe(true)
  })

  it('fails a request soon if the peer crashes before it answers anything', () => {
    const { network, a, b } = idle()
    a.ask('b', 'one')
    b.crash()
    network.run(600)
    expect(a.answers).toEqual(['(lost)'])
  })
})

describe('after a firewall has dropped an idle connection', () => {
  it('the first message arrives within 2 s', () => {
    for (const seed of seeds) {
      const { network, a, b, forget } = idle(seed)
      forget()
      a.publish('t', 'second')
      network.run(2_000)
      expect(b.log('t')).toEqual(['first', 'second'])
    }
  })

  it('a request to a peer in another region is answered within 2 s', () => {
    const { network, a, forget } = idle(1, { delayMs: [110, 110] })
    forget()
    a.ask('b', 'one')
    network.run(2_000)
    expect(a.answers).toEqual(['one, says b'])
  })

  it('requests are answered within 2 s, once and in order', () => {
    for (const seed of seeds) {
      const { network, a, b, forget } = idle(seed)
      forget()
      const texts = Array.from({ length: 190 }, (_, index) => String(index))
      for (const text of texts) {
        a.ask('b', text)
        network.run(10)
      }
      network.run(100)
      expect(a.answers).toEqual(texts.map((text) => `${text}, says b`))
      expect(b.requests).toHaveLength(texts.length)
    }
  })

  it('a request is not repeated if only its response was dropped', () => {
    const { network, a, b, end } = idle()
    end.other.write = () => undefined
    a.ask('b', 'one')
    network.run(3_000)
    expect(b.requests).toHaveLength(1)
    expect(a.answers).toEqual(['(lost)'])
  })

  it('a request is not repeated to a process that has restarted', () => {
    const { network, a, b } = idle()
    a.ask('b', 'one')
    b.crash(true)
    const next = network.start('b')
    network.run(3_000)
    expect(next.requests).toEqual([])
    expect(a.answers).toEqual(['(lost)'])
  })
})
