import { Buffer } from 'node:buffer'
import { describe, expect, it } from 'vitest'
import { KeepAlive } from '../../src/node/lifecycle/keep-alive.ts'
import { PubSub } from '../../src/node/messages/pubsub.ts'
import { nodeParts } from '../support/node-parts.ts'

const range = (count) => Array.from({ length: count }, (_, index) => index)

/** Creates a PubSub whose listeners take 2 ms for each message. */
function open(heapBytes = undefined) {
  let now = 0
  const [deferred, heard, warnings] = [[], [], []]
  const backlog = {}
  const ticks = []
  const clock = {
    now: () => now,
    defer: (task) => deferred.push(task),
    afterPromises: (task) => ticks.push(task),
  }
  const runTicks = () => {
    while (ticks.length > 0) ticks.shift()()
  }
  const ignore = () => undefined
  const pubsub = new PubSub(nodeParts(clock, heapBytes), new KeepAlive(ignore), {
    warn: (text) => warnings.push(text),
  })
  const setBacklog = (name, hasBacklog) => Object.assign(backlog, { [name]: hasBacklog })
  const publish = (publications) => publications.map((each) => each.settle(0))
  pubsub.attach('self', { subscribe: ignore, unsubscribe: ignore, setBacklog, publish })
  const subscription = {
    deliver: (value) => {
      heard.push(value instanceof Uint8Array ? value[0] : value)
      now += 2
    },
    gap: (_from, reason) => heard.push(reason),
  }
  pubsub.subscribe('slow', subscription, false)
  pubsub.subscribe('quiet', subscription, false)
  pubsub.subscribe('urgent', subscription)
  const receive = (values, from = 'a', topic = 'slow') => {
    const data = Buffer.from(JSON.stringify(values))
    pubsub.deliver(topic, from, { form: 0, count: values.length, data })
    data.fill(0)
  }
  /**
   * Runs the event loop until it is idle or the time is reached, and returns the duration of the
   * longest turn.
   */
  const finish = (until = Number.POSITIVE_INFINITY) => {
    let longest = 0
    runTicks()
    while (deferred.length > 0 && now < until) {
      const from = now
      for (const task of deferred.splice(0)) {
        task()
        runTicks()
      }
      longest = Math.max(longest, now - from)
    }
    return longest
  }
  return { pubsub, subscription, heard, warnings, backlog, receive, finish }
}

describe('a slow topic listener', () => {
  it('gets 10 ms per event loop turn, receives all messages in order, and causes one warning', () => {
    const { pubsub, heard, warnings, receive, finish } = open()
    receive(range(2_000))
    pubsub.gap('slow', 'a', 'silent')
    receive(['last'])
    expect(heard).toEqual(range(5))
    expect(finish()).toBe(10)
    expect(heard).toEqual([...range(2_000), 'silent', 'last'])
    expect(warnings).toEqual([expect.stringContaining('"slow"')])
  })

  it("delays other topics and publishers, but not hearsay's internal topics", () => {
    const { heard, receive, finish } = open()
    receive(range(100))
    receive(['of b'], 'b')
    receive(['done'], 'a', 'quiet')
    receive(['state'], 'a', 'urgent')
    finish()
    expect(heard).toEqual([...range(5), 'state', ...range(100).slice(5), 'of b', 'done'])
  })

  it('delays the local delivery of a message published in the same process, but publish() still resolves after about a second', async () => {
    const { pubsub, heard, receive, finish } = open()
    receive(range(2_000))
    const results = []
    void pubsub.publish('quiet', 'own', true).then((result) => results.push(result))
    finish(900)
    await Promise.resolve()
    expect(results).toEqual([])
    finish(1_100)
    await Promise.resolve()
    expect(results).toEqual([{ receivers: 1 }])
    finish()
    expect(heard).toEqual([...range(2_000), 'own'])
  })

  it('slows its publisher down, and loses its oldest messages once the backlog exceeds half of the memory budget for messages', () => {
    const { pubsub, heard, backlog, receive, finish } = open(2 ** 28)
    const data = Buffer.alloc(2 ** 20)
    for (const number of range(25)) {
      pubsub.deliver('slow', 'a', { form: 1, count: 1, data: data.fill(number) })
      if (number === 7) receive(['quiet'], 'a', 'quiet')
    }
    expect(backlog).toEqual({ a: true })
    finish()
    expect(heard).toEqual([...range(5), 'missed', 'quiet', ...range(25).slice(14)])
    expect(backlog).toEqual({ a: false })
  })

  it('loses messages when the shared queue overflows, because its backlog is the largest, even if another topic caused the overflow', {
    tags: 'slow',
  }, () => {
    const { pubsub, heard, receive, finish } = open(2 ** 28)
    const gaps = []
    const topics = range(100).map((number) => `t${number}`)
    for (const topic of topics) {
      const deliver = () => heard.push(topic)
      pubsub.subscribe(topic, { deliver, gap: () => gaps.push(topic) }, false)
    }
    receive(range(10))
    const message = (bytes) => ({ form: 1, count: 1, data: Buffer.alloc(bytes) })
    for (const from of 'abababababab') pubsub.deliver('slow', from, message(2 ** 20))
    for (const topic of topics) pubsub.deliver(topic, 'a', message(150_000))
    finish()
    expect(heard.filter((each) => each === 'missed')).toHaveLength(2)
    expect([gaps, heard.slice(-100)]).toEqual([[], topics])
  })

  it('passes its backlog to a subscription that replaces it in the same turn', () => {
    const { pubsub, subscription, heard, receive, finish } = open()
    receive(range(100))
    pubsub.unsubscribe('slow')
    pubsub.subscribe('slow', subscription, false)
    finish()
    expect(heard).toEqual(range(100))
  })

  it('does not pass its backlog to a subscription of a later turn', () => {
    const { pubsub, subscription, heard, receive, finish } = open()
    receive(range(100), 'a', 'quiet')
    receive(range(100).map((each) => -1 - each))
    pubsub.unsubscribe('slow')
    finish(50)
    pubsub.subscribe('slow', subscription, false)
    finish()
    expect(heard).toEqual(range(100))
  })

  it('gets no more queued messages after the process has left', () => {
    const { pubsub, heard, receive, finish } = open()
    receive(range(100))
    pubsub.close()
    finish()
    expect(heard).toEqual(range(5))
  })
})

it.each([
  [2 ** 32, 2 ** 24],
  [2 ** 26, 2 ** 22],
  [2 ** 23, 2 ** 20],
])(
  'with a heap of %i bytes, a process sends and accepts messages of up to %i bytes',
  (heapBytes, limit) => {
    const { pubsub, heard, finish } = open(heapBytes)
    void pubsub.publish('nobody', new Uint8Array(limit), false)
    expect(() => pubsub.publish('nobody', new Uint8Array(limit + 1), false)).toThrow(
      expect.objectContaining({ code: 'ERR_TOO_LARGE' }),
    )
    for (const bytes of [limit, limit + 3]) {
      pubsub.deliver('quiet', 'a', { form: 1, count: 1, data: new Uint8Array(bytes) })
    }
    finish()
    expect(heard).toEqual([0, 'missed'])
  },
)

it('subscriptions that end within one turn do not pile up beyond their memory share', () => {
  const { pubsub, subscription } = open(2 ** 20)
  const held = new Set()
  const links = { subscribe: (name) => held.add(name), unsubscribe: (name) => held.delete(name) }
  pubsub.attach('self', links)
  for (const index of range(1_000)) {
    pubsub.subscribe(`topic ${index}`, subscription, false)
    pubsub.unsubscribe(`topic ${index}`)
  }
  expect(held.size).toBeLessThan(275)
})
