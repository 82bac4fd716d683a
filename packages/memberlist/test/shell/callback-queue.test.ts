import { setImmediate as turn } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { MemberLinks } from '../../src/index.ts'
import { CallbackQueue } from '../../src/shell/events/callback-queue.ts'
import { Events } from '../../src/shell/events/emitter.ts'
import { UnfinishedWork } from '../../src/shell/messaging/unfinished.ts'
import { codeOf, hold, link, linkedMember, patient } from './linked-members.ts'
import { VirtualCluster } from './virtual-cluster.ts'

function setUp() {
  const time = { ms: 0, calls: 0, now: () => time.ms }
  const unfinished = new UnfinishedWork(time)
  const queue = unfinished.callbacks
  const events = new Events('a', unfinished, () => {})
  const work = (ms) => () => {
    time.ms += ms
    time.calls++
    return false
  }
  /** How many calls run in each turn of the event loop, if other work takes `otherMs` of each. */
  async function turns(total, otherMs = 0) {
    const counts = []
    for (let before = 0; before < total; before = time.calls) {
      await turn()
      counts.push(time.calls - before)
      time.ms += otherMs
    }
    return counts
  }
  const slices = async (total) => (await turns(total)).filter(Boolean)
  return { time, queue, events, work, turns, slices }
}

const times = (count, make) => Array.from({ length: count }, (_, index) => make(index))
const message = (via = 'stream', length = 1) => ({ type: 'message', via, bytes: { length } })

describe('the queue of callbacks', () => {
  it('pauses for a few turns after 10 ms', async () => {
    const { queue, work, turns } = setUp()
    times(7, () => queue.add(work(2)))
    expect(await turns(7)).toEqual([5, 0, 0, 0, 2])
  })

  it.each([
    [50, 2],
    [200, 5],
    [700, 7],
    [60_000, 25],
  ])('keeps up beside other work of %i ms in each turn', async (otherMs, count) => {
    const { queue, work, turns } = setUp()
    times(1 + 2 * count, () => queue.add(work(100)))
    expect(await turns(1 + 2 * count, otherMs)).toEqual([1, count, count])
  })

  it('adds up the other work of the short turns in a pause', async () => {
    const { queue, work, turns } = setUp()
    times(21, () => queue.add(work(10)))
    expect(await turns(21, 6)).toEqual([1, 0, 0, 0, 10, 0, 0, 0, 10])
  })

  it('delays no call while the calls take less time than the other work', async () => {
    const { time, queue, work } = setUp()
    queue.runIfIdle(work(10))
    const started = []
    while (started.length < 6) {
      time.ms += 200
      await turn()
      started.push(queue.runIfIdle(work(150)))
    }
    expect(started).toEqual(Array(6).fill(true))
  })

  it("earns no time from another member's callbacks", async () => {
    const { time, queue, work, slices } = setUp()
    for (const each of [queue, new CallbackQueue(time)]) {
      times(4, () => each.add(work(each === queue ? 10 : 100)))
    }
    expect(await slices(8)).toEqual([2, 2, 2, 2])
  })

  it('does not lengthen a pause for the calls that a full queue runs in it', async () => {
    const { queue, work } = setUp()
    queue.add(work(10))
    for (let turns = 0; turns < 5; turns++) {
      queue.add(work(0), 16 * 1024 * 1024)
      await turn()
    }
    expect(queue.isFree).toBe(true)
  })

  it('lets no callback pass one that is queued', () => {
    const { queue, work } = setUp()
    queue.add(work(0))
    expect(queue.runIfIdle(work(0))).toBe(false)
  })

  it('is not free during a pause', async () => {
    const { queue, work } = setUp()
    queue.add(work(10))
    await turn()
    expect(queue.isFree).toBe(false)
  })
})

describe('slow listeners for messages', () => {
  it.each([
    ['a function', (events, work) => events.emitter.on('message', work)],
    [
      'a promise',
      (events, work) => events.emitter.on('message', () => Promise.resolve().then(work)),
    ],
    [
      'a loop',
      async (events, work) => {
        for await (const _ of events.iterate()) work()
      },
    ],
  ])('run in slices if they compute in %s', async (_, listen) => {
    const { events, work, slices } = setUp()
    void listen(events, work(200))
    times(3, () => events.emit(message()))
    expect(await slices(3)).toEqual([1, 1, 1])
  })

  it('keep the order of all events', async () => {
    const { queue, events, work } = setUp()
    const heard = []
    events.emitter.on('message', work(200)).on('event', ({ type }) => heard.push(type))
    queue.add(work(0))
    for (const event of [{ type: 'join' }, message(), message(), { type: 'leave' }])
      events.emit(event)
    await queue.passed()
    expect(heard).toEqual(['join', 'message', 'message', 'leave'])
  })

  it('hold up no event for an unconfirmed message, until an event is about its sender', async () => {
    const { queue, events, work } = setUp()
    const heard = []
    events.emitter.on('event', ({ type, member }) => heard.push(member?.name ?? type))
    for (const [sender, other] of ['bc', 'cb']) {
      queue.add(work(200))
      events.emitConfirmed(message(), sender, () => {})
      events.emit({ type: 'health' })
      for (const name of [other, sender, 'd']) events.emit({ type: 'fail', member: { name } })
      await queue.passed()
      expect(heard.splice(0)).toEqual(['health', other, 'message', sender, 'd'])
    }
  })

  it.each([
    ['packet', 1, 252],
    ['stream', 5_000_000, 3],
  ])('leave a limited backlog from a %s', async (via, length, backlog) => {
    const { time, events, work } = setUp()
    events.emitter.on('message', work(200))
    times(2_000, () => events.emit(message(via, length)))
    await turn()
    expect(2_000 - time.calls).toBe(backlog)
    events.close()
  })

  it('get each waiting message once at shutdown', async () => {
    const { time, queue, events, work } = setUp()
    events.emitter.on('message', work(200))
    times(3, () => events.emit(message()))
    events.close()
    expect(time.calls).toBe(3)
    await queue.passed()
    expect(time.calls).toBe(3)
  })
})

describe('a member with slow callbacks', () => {
  const content = { form: 1, data: new Uint8Array(0) }

  async function pair() {
    const [a, b] = [await linkedMember('a'), await linkedMember('b')]
    await link(a, b)
    const ran = []
    const work = (what) => {
      // No slice is longer, however slow this machine is.
      b.compute(2_500)
      ran.push(what)
    }
    b.links.handle('handle', () => work('handle'))
    b.links.answer('answer', () => work('answer') ?? content)
    b.list.on('message', () => work('message'))
    const { callbacks } = b.list.internal.unfinished
    const arrived = () => codeOf(a.links.request('b', 'nothing', '', patient))
    return { a, b, ran, callbacks, hold: () => hold(b), arrived }
  }

  it.each(['handle', 'answer'])('replies between the calls to a handler of %s', async (name) => {
    const { b, ran } = await pair()
    const calls = times(3, () => b.links.request('b', name, '', patient))
    await calls[0]
    await turn()
    expect(ran.length).toBeLessThan(3)
    await Promise.all(calls)
  })

  it.each(['handle', 'answer'])('does not start an aborted call of %s', async (name) => {
    const { a, ran, hold, arrived } = await pair()
    const [release, controller] = [hold(), new AbortController()]
    void codeOf(a.links.request('b', name, '', { signal: controller.signal }))
    controller.abort()
    await arrived()
    await release()
    expect(ran).toEqual([])
  })

  it.each([
    ['a', ['answer']],
    ['b', []],
  ])('after the shutdown of %s, starts the waiting calls %j', async (name, expected) => {
    const members = await pair()
    const release = members.hold()
    for (const each of ['handle', 'answer']) void members.a.links.ask('b', each, content)
    await members.arrived()
    await members[name].list.shutdown()
    await members.b.list.internal.unfinished.requests.settled()
    await release()
    expect(members.ran).toEqual(expected)
  })

  it('can ask a new member whose join event waits behind a message', async () => {
    const [{ b, hold }, c] = [await pair(), await linkedMember('c')]
    c.links.answer('answer', () => content)
    hold()
    b.list.node.events.emit(message())
    await b.list.join([`127.0.0.1:${c.list.bound.port}`])
    expect(await b.links.ask('c', 'answer', content)).toBeDefined()
  })

  it('can ask a new member from a listener for join', async () => {
    const [{ b }, c] = [await pair(), await linkedMember('c')]
    c.links.answer('answer', () => content)
    const answer = new Promise((resolve) => {
      b.list.on('join', () => resolve(b.links.ask('c', 'answer', content)))
    })
    await b.list.join([`127.0.0.1:${c.list.bound.port}`])
    expect(await answer).toBeDefined()
  })

  it('can send a request from a join event that predates the links of its member', async () => {
    const { b, hold } = await pair()
    const { list } = await linkedMember('c')
    await list.internal.links.shutdown()
    const release = hold()
    b.list.node.events.emit(message())
    await b.list.join([`127.0.0.1:${list.bound.port}`])
    ;(await MemberLinks.open(list, { port: 0 })).handle('greet', () => 'hi')
    while (!b.list.member('c').speaks?.links) await turn()
    const reply = new Promise((resolve) => {
      b.list.on('join', ({ member }) =>
        resolve(codeOf(b.links.request(member, 'greet', '', patient))),
      )
    })
    await release()
    expect(await reply).toBe('hi')
  })

  it('accepts a join event whose member was forgotten meanwhile', async () => {
    const { a, b } = await pair()
    const failed = vi.spyOn(b.list.node.warnings, 'callbackFailed')
    b.list.node.events.emit({
      type: 'join',
      member: { ...a.list.local, name: 'gone', local: false },
    })
    await turn()
    expect(failed).not.toHaveBeenCalled()
  })

  it.each([
    ['no callback waits', true, 'alive'],
    ['the recipient has failed', false, 'failed'],
  ])('asks without updating its links if %s', async (_, isFree, state) => {
    const { a, b, callbacks } = await pair()
    vi.spyOn(callbacks, 'isFree', 'get').mockReturnValue(isFree)
    vi.spyOn(b.list, 'member').mockReturnValue({ ...a.list.local, state })
    const update = vi.spyOn(b.list.internal.links, 'update')
    void b.links.ask('a', 'answer', content)
    expect(update).not.toHaveBeenCalled()
  })

  it('asks itself without making a snapshot', async () => {
    const { list, links } = await linkedMember('a')
    const member = vi.spyOn(list, 'member')
    await links.ask('a', 'nothing', content)
    expect(member).not.toHaveBeenCalled()
  })

  it("takes a store's writes at once", async () => {
    const { a, b, hold } = await pair()
    b.links.answer('hearsay:map', () => content)
    hold()
    expect(await a.links.ask('b', 'hearsay:map', content)).toBeDefined()
  })

  it('keeps the order of messages and requests', async () => {
    const { a, ran } = await pair()
    const order = ['message', 'message', 'handle', 'answer', 'message', 'handle']
    const send = (name) =>
      name === 'message' ? a.list.sendReliable('b', 'x') : a.links.request('b', name, '', patient)
    await Promise.all(order.map(send))
    expect(ran).toEqual(order)
  })

  it.each(['link', 'stream'])('confirms a message on a %s only with its delivery', async (way) => {
    const { a, b, ran } = await pair()
    await Promise.all(
      times(12, () => a.list.sendReliable(way === 'link' ? 'b' : b.list.bound, 'x')),
    )
    expect(ran).toHaveLength(12)
  })

  it('describes the sender of each waiting message as it was on arrival', async () => {
    const { b, hold } = await pair()
    const senders = []
    b.list.on('message', ({ from }) =>
      senders.push(`${from.name}:${Buffer.from(from.meta).toString()}`),
    )
    const release = hold()
    const take = (from) =>
      b.list.internal.messages.take({ ...content, handler: 'hearsay:message', from }, null)
    take('a')
    take('b')
    await b.list.updateMeta('new', patient)
    take('b')
    await release()
    expect(senders).toEqual(['a:', 'b:', 'b:new'])
  })

  it('does not time out a stream whose message waits for the listeners', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { tcpTimeoutMs: 10_000 })
    const b = await cluster.start('b', { tcpTimeoutMs: 100 })
    const { callbacks } = b.internal.unfinished
    vi.spyOn(callbacks, 'isFree', 'get').mockReturnValue(false)
    callbacks.passed = () => new Promise((resolve) => setTimeout(resolve, 300))
    await cluster.finish(a.sendReliable(b.bound, 'x'))
    await cluster.elapse(300)
    expect(b.stats().streams.failed).toBe(0)
  })

  it('delivers the waiting messages before it has left', async () => {
    const { list, compute } = await linkedMember('a')
    let count = 0
    list.on('message', () => compute(10) ?? count++)
    times(3, () => list.node.events.emit(message()))
    await list.leave(patient)
    expect(count).toBe(3)
  })
})
