import { expect, it } from 'vitest'
import { Deployment } from '../../src/testing/deployment.ts'
import { Topic } from '../../src/topics/topic.ts'
import { Topics } from '../../src/topics/topics.ts'
import { fakeClock } from '../support/fake-clock.ts'
import { nodeParts } from '../support/node-parts.ts'

it('a `for await` loop that falls too far behind its topic gets one gap notification for each publisher whose messages it missed', async () => {
  const { slices, memory } = nodeParts(fakeClock)
  const warnings = []
  const topic = new Topic<number>('t', {
    publish: () => Promise.resolve({ receivers: 0 }),
    setListening: () => undefined,
    warn: (text) => warnings.push(text),
    readers: new Set(),
    totals: { published: 0, received: 0, gaps: 0 },
    slices,
    share: memory.shares.messages,
    failed: () => undefined,
  })
  const gaps: string[] = []
  topic.on('gap', ({ from }) => gaps.push(from))
  const messages = topic[Symbol.asyncIterator]()
  for (let number = 0; number < 10_000; number++) topic.deliver(number, number % 2 ? 'a' : 'b')
  expect(gaps).toEqual([])
  topic.deliver(10_000, 'c')
  expect(gaps).toEqual(['b', 'a'])
  expect(warnings).toHaveLength(1)
  expect(await messages.next()).toEqual({ done: false, value: { data: 10_000, from: 'c' } })
})

async function pair(world: Deployment, heapBytes = 2 ** 28) {
  return [await world.join({}, { heapBytes }), await world.join({}, { heapBytes })]
}

const range = (count) => Array.from({ length: count }, (_, index) => index)

it('a topic frees its emitter after the last subscription has ended or was refused', async () => {
  await using world = new Deployment(1)
  const { cluster, node } = await world.join({}, { heapBytes: 2 ** 28 })
  const topic = cluster.topic('t')
  const heard: unknown[] = []
  const subscribe = () => topic.subscribe((data) => heard.push(data))
  const stop = subscribe()
  stop()
  expect(topic.listeners).toBeUndefined()
  const { subscriptions } = node.memory.shares
  const { room } = subscriptions
  subscriptions.add(room)
  expect(subscribe).toThrow('no memory for a subscription')
  expect(topic.listeners).toBeUndefined()
  subscriptions.release(room)
  subscribe()
  stop()
  await world.during(topic.publish(1))
  expect(heard).toEqual([1])
})

it('several `for await` loops over a topic share one copy of each message in the memory budget, and only a loop that falls behind loses messages', {
  tags: 'slow',
}, async () => {
  await using world = new Deployment(1)
  const [a, b] = await pair(world)
  const topic = b.cluster.topic('t')
  const used = () => b.cluster.stats().memory.shares.messages.bytes
  const [stuck, ...loops] = range(100).map(() => topic[Symbol.asyncIterator]())
  await topic.ready()
  const read = []
  for (const number of range(100)) {
    await a.cluster.topic('t').publish({ number, padding: 'x'.repeat(100_000) })
    await world.settle()
    if (number === 0) expect(used() / 300_000).toBeCloseTo(1, 1)
    read.push(
      new Set(await Promise.all(loops.map(async (loop) => (await loop.next()).value.data.number))),
    )
  }
  expect(read).toEqual(range(100).map((number) => new Set([number])))
  expect([(await stuck.next()).value.data.number > 0, topic.stats().gaps]).toEqual([true, 1])
  await stuck.return()
  expect(used()).toBe(0)
})

it('a `for await` loop that does slow synchronous work slows the publisher down, just as a listener does, and loses no messages', {
  tags: 'slow',
}, async () => {
  await using world = new Deployment(1)
  const [a, b] = await pair(world)
  const rows = b.cluster.topic('rows')
  let count = 0
  const reading = (async () => {
    for await (const _ of rows) {
      b.runtime.clock.spend(1)
      if (++count === 15_000) return
    }
  })()
  await rows.ready()
  for (const number of range(15_000)) void a.cluster.topic('rows').publish(number)
  await Promise.race([reading, world.advance(20_000)])
  expect([count, rows.stats().gaps]).toEqual([15_000, 0])
})

it('topic.ready() resolves at once without a subscription, and after 2 s if a peer does not answer', async () => {
  await using world = new Deployment(1)
  const [a, b] = await pair(world)
  const topic = b.cluster.topic('t')
  a.block(10_000)
  const since = world.now
  await topic.ready()
  expect(world.now).toBe(since)
  topic.subscribe(() => undefined)
  await topic.ready()
  expect(world.now - since).toBeCloseTo(2_000, -1)
})

it('topic.ready() resolves even if the process leaves while it waits', {
  tags: 'slow',
}, async () => {
  await using world = new Deployment(1)
  const [a, b] = await pair(world)
  const topic = b.cluster.topic('t')
  a.block(60_000)
  b.node.closed.add(() => void topic.ready().then(() => (isReady = true)))
  let isReady = false
  topic.subscribe(() => undefined)
  await world.during(b.cluster.leave())
  await world.settle()
  expect(isReady).toBe(true)
})

it("when an adapter's topic has no gap handler, missed messages are counted and cause at most one warning a minute", async () => {
  await using world = new Deployment(1)
  const [, b] = await pair(world)
  const [heard, unheard] = ['hearsay:heard', 'hearsay:unheard'].map((name) =>
    b.node.use(Topics).get(name),
  )
  heard.on('gap', () => undefined)
  unheard.onGapQuietly(() => undefined)
  for (const topic of [heard, b.cluster.topic('own'), unheard, unheard]) {
    topic.missed({ from: 'a', reason: 'missed' })
  }
  expect(b.warnings).toEqual([expect.stringContaining('"hearsay:unheard"')])
  expect(b.cluster.stats().messages.gaps).toBe(4)
})

it('publish() rejects a non-boolean `self`, and sends nothing', async () => {
  await using world = new Deployment(1)
  const { cluster } = await world.join({})
  const topic = cluster.topic('t')
  const heard = []
  topic.subscribe((data) => heard.push(data))
  const publishAll = (values) =>
    Promise.all(values.map((self) => topic.publish(`${self}`, { self })))
  await world.during(publishAll([true, false, undefined, null]))
  await expect(topic.publish('no', { self: 'no' })).rejects.toThrow(
    "The option self of publish must be true or false, not 'no'.",
  )
  expect(heard).toEqual(['true', 'undefined', 'null'])
})

it('a topic loses no message when its subscription is ended and renewed in one turn', async () => {
  await using world = new Deployment(1)
  const [publisher, viewer] = [await world.join({}), await world.join({})]
  const topic = viewer.cluster.topic('cars')
  const heard = []
  topic.on('gap', () => heard.push('gap'))
  let stop = topic.subscribe((data) => heard.push(data))
  await world.during(topic.ready())
  const sent = Array.from({ length: 40 }, (_, index) => index)
  for (const index of sent) {
    void publisher.cluster.topic('cars').publish(index)
    await world.advance(0.25)
    stop()
    stop = topic.subscribe((data) => heard.push(data))
  }
  await world.advance(100)
  expect(heard).toEqual(sent)
})

it('a publisher stops counting a process whose subscription has ended', async () => {
  await using world = new Deployment(1)
  const [publisher, viewer] = [await world.join({}), await world.join({})]
  const stop = viewer.cluster.topic('cars').subscribe(() => undefined)
  await world.advance(100)
  stop()
  await world.advance(100)
  expect(await world.during(publisher.cluster.topic('cars').publish(1))).toEqual({ receivers: 0 })
})
