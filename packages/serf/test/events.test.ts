import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { quick } from '../../memberlist/test/shell/quick.ts'
import { VirtualCluster } from '../../memberlist/test/shell/virtual-cluster.ts'
import { Serf, serfLimits } from '../src/index.ts'
import { encodeMessage } from '../src/wire/messages.ts'
import { engineOf, query } from './samples.ts'

let cluster: VirtualCluster

beforeEach(() => {
  cluster = new VirtualCluster()
})
afterEach(async () => {
  await Promise.all(running.splice(0).map((serf) => serf.shutdown()))
  await cluster[Symbol.asyncDispose]()
})

const running = []
const addressOf = (name) => `10.0.0.${name.charCodeAt(0)}`
const numbers = (count) => Array.from({ length: count }, (_, index) => String(index))

async function member(name, options = {}) {
  const transport = await cluster.network.transport({ host: addressOf(name), port: 7946 })
  // Push/pulls are off, so that they cannot hide an event that gossip has lost.
  const serf = await Serf.create({ ...quick, pushPullIntervalMs: 0, ...options, name, transport })
  running.push(serf)
  const [heard, warnings] = [[], []]
  serf.on('user', (event) => heard.push(event.name))
  serf.on('warning', ({ code }) => warnings.push(code))
  return Object.assign(serf, { heard, warnings })
}

const join = (serf, ...names) => cluster.finish(serf.join(names.map(addressOf)))

async function pair() {
  const [a, b] = [await member('a'), await member('b')]
  await join(b, 'a')
  await cluster.elapse(200)
  return [a, b]
}

/** Starts a member whose event clock is more than 512 ticks ahead of a new member's. */
async function oldCluster() {
  const a = await member('a')
  for (const name of numbers(600)) a.userEvent(name)
  await cluster.elapse(10)
  a.heard.length = 0
  return a
}

describe('a burst of user events', () => {
  test('is delivered completely and without duplicates', { tags: 'slow' }, async () => {
    const [a, b] = await pair()
    for (const name of numbers(1_000)) a.userEvent(name)
    await cluster.until(() => b.heard.length >= 1_000)
    await cluster.elapse(500)
    for (const { heard } of [a, b]) expect(heard.toSorted((x, y) => x - y)).toEqual(numbers(1_000))
    expect([a.stats().dropped, b.stats().dropped]).toEqual([{}, {}])
  })

  test('fails with ERR_OVERLOAD once the queue is full', { tags: 'slow' }, async () => {
    const [a] = await pair()
    for (const name of numbers(serfLimits.gossipedTicks + serfLimits.waitingEvents))
      a.userEvent(name)
    expect(() => a.userEvent('more')).toThrow(expect.objectContaining({ code: 'ERR_OVERLOAD' }))
    await cluster.elapse(10)
    expect(a.heard).not.toContain('more')
  })

  test('is accepted by a member that has no peers, or whose peers have left', {
    tags: 'slow',
  }, async () => {
    const [a, b] = await pair()
    await cluster.finish(b[Symbol.asyncDispose]())
    for (const lone of [a, await member('c')]) {
      for (const name of numbers(5_000)) lone.userEvent(name)
      await cluster.finish(lone.leave())
      expect([lone.heard.length, lone.warnings]).toEqual([5_000, []])
    }
  })

  test('is cut to the latest 512 Lamport times if it arrives in reverse order, and the older events are counted as missed', {
    tags: 'slow',
  }, async () => {
    const [a, b] = await pair()
    for (let time = 1_000; time > 0; time--) {
      const event = { type: 'event', time, name: 'e', payload: Uint8Array.of(), coalesce: false }
      await a.memberlist.send('b', encodeMessage(event))
      if (time % 100 === 0) await cluster.elapse(10)
    }
    await cluster.elapse(100)
    expect([b.heard.length, b.stats().dropped]).toEqual([512, { 'missed-event': 488 }])
    expect(b.warnings).toEqual(['events-missed'])
  })
})

describe('a query with a Lamport time far ahead of ours', () => {
  test('makes the member count the skipped queries as missed', () => {
    const [a, b] = [engineOf('a'), engineOf('b')]
    b.engine.mergeState(0, a.engine.localState(), true)
    b.hear({ ...query, time: 1_000 })
    expect(b.did.dropped).toEqual(['missed-query'])
  })
})

describe('a user event that is sent before the member has merged any peer state', () => {
  test.each([
    ['before the join', (send, join) => [send(), join()]],
    ['during the join', (send, join) => [join(), send()]],
  ])('is delivered once if it is sent %s', { tags: 'slow' }, async (_, order) => {
    const [a, b] = [await oldCluster(), await member('b', { pushPullIntervalMs: 100 })]
    await Promise.all(
      order(
        () => b.userEvent('early'),
        () => join(b, 'a'),
      ),
    )
    await cluster.elapse(500)
    expect([a.heard, b.heard]).toEqual([['early'], ['early']])
    expect([a.stats().dropped, b.stats().dropped]).toEqual([{}, {}])
  })

  test('is delivered when a retry of the join succeeds, even if the first attempt reached only the member itself', async () => {
    const b = await member('b')
    await join(b, 'a', 'b').catch(() => undefined)
    b.userEvent('early')
    const a = await oldCluster()
    await cluster.until(() => a.heard.length > 0)
    expect(a.heard).toEqual(['early'])
  })

  test('is dropped and counted as unsent if the join takes longer than eventWaitMs', async () => {
    const [a, b] = [engineOf('a'), engineOf('b')]
    b.engine.sendEvent(0, 'stale', Uint8Array.of(), false)
    b.engine.mergeState(serfLimits.eventWaitMs + 1, a.engine.localState(), true)
    expect([b.did.dropped, b.engine.events.items()]).toEqual([['unsent-event'], []])
  })

  test('reaches a member that joins later only if that member has set replayEvents', async () => {
    const a = await member('a')
    a.userEvent('old')
    const [b, c] = [await member('b'), await member('c', { replayEvents: true })]
    for (const each of [b, c]) await join(each, 'a')
    await cluster.elapse(500)
    expect([a.heard, b.heard, c.heard]).toEqual([['old'], [], ['old']])
  })

  test('is not counted as missed by a member with replayEvents if the event is too old to be replayed', async () => {
    await oldCluster()
    const b = await member('b', { replayEvents: true })
    await join(b, 'a')
    expect([b.heard.length, b.stats().dropped]).toEqual([512, {}])
  })
})

describe('a Serf member that stops with queued user events', () => {
  test('gossips the events before it leaves', { tags: 'slow' }, async () => {
    const [a, b] = await pair()
    for (const name of numbers(300)) a.userEvent(name)
    await cluster.finish(a[Symbol.asyncDispose]())
    expect([b.heard.length, b.member('a').status, a.warnings]).toEqual([300, 'left', []])
  })

  test('leaves within the timeout, and counts every undelivered event as unsent', {
    tags: 'slow',
  }, async () => {
    const [a, b] = await pair()
    for (const name of numbers(4_000)) a.userEvent(name, 'x'.repeat(400))
    const start = performance.now()
    await cluster.finish(a.leave({ timeoutMs: 1_000 }))
    expect(performance.now() - start).toBeLessThanOrEqual(1_020)
    expect([b.member('a').status, a.warnings]).toEqual(['left', ['events-unsent']])
    const unsent = a.stats().dropped['unsent-event']
    expect(unsent).toBeGreaterThanOrEqual(4_000 - b.heard.length)
    expect(unsent).toBeLessThanOrEqual(4_000 - b.heard.length + serfLimits.gossipedTicks)
  })

  test('counts the events as unsent if it shuts down without leaving', async () => {
    const [a] = await pair()
    a.userEvent('last')
    await a.shutdown()
    expect([a.stats().dropped, a.warnings]).toEqual([{ 'unsent-event': 1 }, ['events-unsent']])
  })
})
