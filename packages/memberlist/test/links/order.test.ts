import { describe, expect, it } from 'vitest'
import { Network } from './network.ts'

const range = (count) => Array.from({ length: count }, (_, index) => index)
const textsOf = ({ delivered }) => delivered.map(({ text }) => text)

/** b subscribes to "old", and a knows that. */
function linked(limits = {}) {
  const network = new Network(1, limits)
  const [a, b] = network.meet('a', 'b')
  b.subscribe('old')
  a.publish('unheard', 'connects them')
  network.run(1_000)
  /** Returns a function that tells how long the confirmation took. */
  const confirm = (topic) => {
    const since = network.now
    let tookMs: number | undefined
    b.links.confirm(since, topic, () => (tookMs = network.now - since))
    return () => tookMs
  }
  return { network, a, b, confirm }
}

describe('a message that is published before a new subscription has reached the publisher', () => {
  function overtaken({ network, a, b }) {
    a.publish('new', '1')
    a.publish('old', '2')
    a.publish('new', '3')
    network.run(1_000)
    return [textsOf(b), b.log('new')]
  }

  it('is reported as missed instead of being delivered if a later message on another topic has already arrived', () => {
    const pair = linked()
    pair.b.subscribe('new')
    expect(overtaken(pair)).toEqual([
      ['2', '3'],
      ['(gap a: missed)', '3'],
    ])
  })

  it('is not reported as missed if the subscriber is still waiting for the subscription to be confirmed', () => {
    const pair = linked()
    pair.b.subscribe('new')
    pair.confirm('new')
    expect(overtaken(pair)).toEqual([['2', '3'], ['3']])
  })

  it('is still delivered if it was overtaken only by a message that is exempt from ordering', () => {
    const { network, a, b } = linked()
    b.subscribe('new')
    a.publish('new', '1')
    const state = { topic: 'old', count: 1, form: 0, data: '["state"]', settle: () => undefined }
    a.links.publish(network.now, [{ ...state, isIndependent: true }])
    network.run(1_000)
    expect(b.log('new')).toEqual(['1'])
  })

  it.each([2, 9])(
    'is delivered in order if the subscriber subscribed to all %i topics at once',
    (count) => {
      const { network, a, b } = linked({ subscriptionBatchSize: 2 })
      for (const topic of range(count)) b.subscribe(`t${topic}`)
      for (const number of range(30)) a.publish(`t${number % count}`, `${number}`)
      network.run(1_000)
      expect(textsOf(b)).toEqual(range(30).map(String))
    },
  )
})

it('messages are resent in order after a reconnect, however many subscriptions there are', () => {
  const { network, a, b } = linked({ subscriptionBatchSize: 2 })
  for (const topic of range(9)) b.subscribe(`t${topic}`)
  network.run(1_000)
  for (const end of [...a.ends, ...b.ends]) end.reset()
  for (const number of range(30)) a.publish(`t${number % 9}`, `${number}`)
  network.run(5_000)
  expect(textsOf(b)).toEqual(range(30).map(String))
})

describe('the confirmation of a subscription', () => {
  it('arrives once the peer has registered the subscription', () => {
    const { network, a, b } = linked({ subscriptionBatchSize: 2 })
    for (const topic of range(9)) b.subscribe(`t${topic}`)
    b.links.confirm(network.now, 't8', () => a.publish('t8', 'later'))
    network.run(1_000)
    expect(a.settled.at(-1)).toEqual({ afterMs: 0, receivers: 1 })
    expect(b.log('t8')).toEqual(['later'])
  })

  it.each([
    [1_500, 1_500],
    [10_000, 2_000],
  ])(
    'does not wait indefinitely: if a peer is blocked for %i ms, it arrives after %i ms',
    (blockedMs, expectedMs) => {
      const { network, a, b, confirm } = linked()
      a.block(blockedMs)
      b.subscribe('new')
      const tookMs = confirm('new')
      network.run(3_000)
      expect(tookMs()).toBeCloseTo(expectedMs, -2)
    },
  )

  it('arrives promptly even if the link closes or a later subscription has already ended', () => {
    const { network, a, b, confirm } = linked()
    b.subscribe('new')
    b.subscribe('brief')
    const first = confirm('new')
    b.links.unsubscribe(network.now, 'brief')
    network.run(500)
    b.subscribe('last')
    const second = confirm('last')
    a.crash()
    network.run(500)
    expect([first() < 100, second() < 100]).toEqual([true, true])
  })
})

describe("a publisher's log of recent messages", () => {
  const texts = range(100).map((number) => `${number}`.padEnd(100, '.'))

  it('keeps the entries that a linked peer still needs, and drops them once they are sent', () => {
    const { network, a, b } = linked({ logBytes: 600, logMs: 50, waitingBytes: 100 })
    for (const text of texts) a.publish('old', text)
    network.run(10_000)
    expect(b.log('old')).toEqual(texts)
    expect(a.settled.slice(1).map(({ receivers }) => receivers)).toEqual(texts.map(() => 1))
    expect(a.links.topics.publisher.log.hasOldEntries).toBe(false)
  })

  it('does not grow beyond its limit while it holds messages for a disconnected peer', () => {
    const { network, a, b } = linked({ logBytes: 600 })
    for (const end of [...a.ends, ...b.ends]) end.reset()
    network.run(1)
    for (const text of texts) a.publish('old', text)
    expect(a.links.topics.publisher.log.ring.bytes).toBeLessThanOrEqual(600)
  })
})

it('repeats no message for a renewed subscription if a block delays the next handshake', () => {
  const network = new Network(1, {}, [10, 10])
  const [a, b] = network.meet('a', 'b')
  network.walled.add('a')
  b.subscribe('t')
  a.publish('t', 'before')
  network.run(2_000)
  for (const end of [...a.ends, ...b.ends]) end.reset()
  b.links.unsubscribe(network.now, 't')
  b.subscribe('t')
  b.block(4_000)
  a.publish('t', 'after')
  network.run(10_000)
  expect(b.log('t')).toEqual(['before', 'after'])
})
