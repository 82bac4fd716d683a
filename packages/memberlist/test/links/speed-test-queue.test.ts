import { describe, expect, it } from 'vitest'
import { behindLine, LAN, text } from './line.ts'

/** Member "a" opens its links while the peers are busy, so that they all seem distant. */
function joining(peers) {
  const line = behindLine(LAN, { peers, delayMs: 0.5, startMs: 0 })
  for (const other of line.others) other.block(100)
  line.msUntil(() => line.a.links.states(line.network.now).length === peers, 0.1)
  return line
}

/** Counts the peers that get a large message although its publisher blocks at once. */
function reachedAtOnce({ network, a, others }) {
  a.publish('t', text(30_000))
  a.block(1_000)
  network.run(900)
  return others.filter((other) => other.delivered.length === 2).length
}

describe('the speed tests of a joining process', () => {
  it('do not make each other fail', () => {
    const line = joining(24)
    line.up.kbitPerSecond = 50_000
    line.network.run(400)
    expect(reachedAtOnce(line)).toBe(24)
  })

  it('cost little while a distant peer keeps answering late', () => {
    expect(behindLine(LAN, { startMs: 5_000 }).up.carriedBytes).toBeLessThan(1_000)
  })

  it('go on although the first peers are blocked', () => {
    const line = joining(6)
    for (const other of line.others.slice(0, 4)) other.block(10_000)
    // Steady traffic spares the other links the probes that watch a quiet link.
    for (let count = 0; count < 20; count++) {
      for (const { name } of line.others.slice(4)) line.a.ask(name, 'one')
      line.network.run(100)
    }
    expect(reachedAtOnce(line)).toBe(2)
  })

  it('begin as soon as a peer has finished starting', () => {
    const line = joining(1)
    line.b.block(50)
    line.network.run(70)
    expect(reachedAtOnce(line)).toBe(1)
  })

  it('are repeated after a long block, on a link that is never quiet', () => {
    const line = joining(1)
    line.msUntil(() => line.up.carriedBytes > 2_000, 0.1)
    line.a.block(1_500)
    line.network.run(1_500)
    for (let count = 0; count < 80; count++) {
      line.b.send('a', 'one')
      line.network.run(100)
    }
    expect(reachedAtOnce(line)).toBe(1)
  })
})
