import { describe, expect, it } from 'vitest'
import { noBudgets } from '../../src/links/budget.ts'
import { Network } from './network.ts'

const contentsOf = (process, topic) => process.heard.get(topic).map(({ text, gap }) => text ?? gap)

describe('a publisher that has become unreachable', () => {
  function separated(absentMs) {
    const network = new Network()
    const [a, b] = network.meet('a', 'b')
    a.subscribe('news')
    network.run(500)
    b.publish('news', 'before')
    network.run(500)
    network.setCut('a', 'b', true)
    network.run(16_000)
    a.misses('b')
    network.run(absentMs)
    return { network, a, b }
  }

  it('is still remembered by its subscribers after 25 s, and is forgotten after 32 s', () => {
    const kept = ({ a }) => [a.links.connector.peers.size, a.links.topics.subscriber.bytes > 0]
    expect(kept(separated(25_000))).toEqual([1, true])
    expect(kept(separated(32_000))).toEqual([0, false])
  })

  it('does not deliver its last message a second time when it comes back after a minute', () => {
    const { network, a, b } = separated(60_000)
    network.setCut('a', 'b', false)
    a.sees('b')
    network.run(10_000)
    b.publish('news', 'after')
    network.run(500)
    expect(contentsOf(a, 'news').filter((each) => each === 'before')).toHaveLength(1)
    expect(contentsOf(a, 'news').slice(-2)).toEqual(['missed', 'after'])
  })
})

it("a publisher that has no memory left to register a subscription delivers that topic's messages late, but in order", () => {
  const network = new Network()
  let used = () => 0
  const subscriptions = {
    maxBytes: 2 ** 30,
    get room() {
      return Math.max(0, 20_000 - used())
    },
    track: (read) => (used = read),
    refuse: () => undefined,
  }
  network.budgets.set('b', { ...noBudgets, subscriptions })
  const [a, b] = network.meet('a', 'b')
  for (let topic = 0; topic < 1_000; topic++) a.subscribe(`t${topic}`)
  b.publish('t0', 'early')
  network.run(1_000)
  expect(used()).toBeLessThan(20_000)
  b.publish('t999', 'first')
  network.run(5_000)
  b.publish('t999', 'second')
  expect([contentsOf(a, 't0'), contentsOf(a, 't999')]).toEqual([['early'], []])
  network.run(8_000)
  b.publish('t999', 'third')
  network.run(100)
  expect(contentsOf(a, 't999')).toEqual(['first', 'second', 'third'])
  expect(used()).toBeLessThan(20_000)
})
