// What waiting in the queue of callbacks must not change. Throughput is in callback-queue.test.ts.

import { getEventListeners } from 'node:events'
import { setImmediate as turn } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { globalClock, realTimers } from '../../src/clock.ts'
import { CallbackQueue } from '../../src/shell/events/callback-queue.ts'
import { ReplyOrder } from '../../src/shell/requests/reply-order.ts'
import { codeOf, hold, link, linkedMember, patient } from './linked-members.ts'
import { VirtualCluster } from './virtual-cluster.ts'

const content = { form: 1, data: new Uint8Array(0) }
const times = (count, make) => Array.from({ length: count }, (_, index) => make(index))

async function until(holds) {
  while (!holds()) await turn()
}

describe('the order on a link', () => {
  async function pair(rowMs = 2_500) {
    const [client, server] = [await linkedMember('client'), await linkedMember('server')]
    await link(client, server)
    const seen = []
    const row = () => {
      client.compute(rowMs)
      seen.push('row')
    }
    client.list.on('message', row)
    client.links.handle('row', row)
    client.links.answer('answer', () => row() ?? content)
    const send = {
      sendReliable: () => codeOf(server.list.sendReliable('client', 'x')),
      request: () => codeOf(server.links.request('client', 'row', '', patient)),
      ask: () => server.links.ask('client', 'answer', content),
    }
    return { client, server, seen, send }
  }

  describe.each(['sendReliable', 'request', 'ask'])('puts the rows of %s before', (way) => {
    it.each(['a reply', 'an error', 'an answer'])('%s that follows them', async (ending) => {
      const { client, server, seen, send } = await pair()
      server.links.handle('rows', async () => {
        times(5, send[way])
        if (ending === 'an error') throw new Error('No more rows.')
      })
      if (ending === 'an answer') await client.links.ask('server', 'rows', content)
      else await codeOf(client.links.request('server', 'rows', '', patient))
      expect(seen).toHaveLength(5)
    })
  })

  it("does not delay a store's request behind messages", async () => {
    const { client, server, send } = await pair()
    server.links.answer('hearsay:map', () => void send.sendReliable() ?? content)
    hold(client)
    expect(await client.links.ask('server', 'hearsay:map', content)).toBeDefined()
  })

  it('does not delay a reply behind a request that needed no callback', async () => {
    const { client, server } = await pair()
    server.links.handle('call', () =>
      codeOf(server.links.request('client', 'nothing', '', patient)),
    )
    hold(client)
    void client.list.internal.unfinished.callbacks.passed()
    expect(await codeOf(client.links.request('server', 'call', '', patient))).toBe('ERR_NO_HANDLER')
  })

  it.each([
    ['sendReliable', ['row', 'reply']],
    ['request', ['reply', 'row']],
  ])('in an overloaded member, treats a row of %s as %j', async (way, expected) => {
    const { client, server, seen, send } = await pair()
    server.links.handle('rows', () => void send[way]())
    const release = hold(client)
    void client.list.internal.unfinished.callbacks.passed()
    client.compute(500)
    const call = client.links.request('server', 'rows', '', patient).then(() => seen.push('reply'))
    // A store's request waits for nothing, so it shows that the first reply has arrived.
    await until(() => client.list.internal.unfinished.callbacks.tasks.size > 1)
    await client.links.ask('server', 'hearsay:nothing', content)
    await Promise.all([release(), call])
    expect(seen).toEqual(expected)
  })

  it('hands over a waiting reply when the signal fires', async () => {
    const { client, server, send } = await pair()
    server.links.handle('rows', () => void send.sendReliable() ?? 'done')
    hold(client)
    const controller = new AbortController()
    const call = client.links.request('server', 'rows', '', {
      ...patient,
      signal: controller.signal,
    })
    await until(() => client.list.internal.links.replies.isWaiting)
    controller.abort()
    expect(await codeOf(call)).toBe('done')
  })

  it('stops listening to the signal once the reply has arrived', async () => {
    const { client } = await pair()
    const { signal } = new AbortController()
    await codeOf(client.links.request('server', 'nothing', '', { ...patient, signal }))
    expect(getEventListeners(signal, 'abort')).toEqual([])
  })

  it('lets the caller continue before a message that follows its reply', async () => {
    const { client, server, seen, send } = await pair(0)
    server.links.handle('rows', () => void send.sendReliable())
    const release = hold(client)
    const call = client.links.request('server', 'rows', '', patient).then(() => seen.push('reply'))
    await until(() => client.list.internal.links.replies.isWaiting)
    void send.sendReliable()
    await until(() => client.list.internal.unfinished.callbacks.tasks.size === 2)
    await Promise.all([release(), call])
    expect(seen).toEqual(['row', 'reply', 'row'])
  })

  it.each(['request', 'ask'])('limits the wait of %s to its timeout', async (way) => {
    const { client } = await pair()
    const inOrder = vi.spyOn(client.list.internal.links.replies, 'inOrder')
    if (way === 'ask') await client.links.ask('server', 'nothing', content, 54_321)
    else await codeOf(client.links.request('server', 'nothing', '', { timeoutMs: 54_321 }))
    expect(inOrder).toHaveBeenCalledWith('server', 54_321, expect.any(Function))
  })

  it('hands over a waiting reply before a shutdown ends', async () => {
    const { client, server, seen, send } = await pair()
    server.links.handle('rows', () => void send.sendReliable())
    const release = hold(client)
    void client.links.request('server', 'rows', '', patient).then(() => seen.push('reply'))
    await until(() => client.list.internal.links.replies.isWaiting)
    const stopped = client.list.shutdown().then(() => seen.at(-1))
    await client.list.internal.links.lastStep
    await client.list.node.close()
    await turn()
    await release()
    expect(await stopped).toBe('reply')
  })
})

describe('ReplyOrder', () => {
  /** Each call takes a whole slice, so the queue pauses after it. */
  function setUp() {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
    onTestFinished(() => vi.useRealTimers())
    const queue = new CallbackQueue(globalClock)
    const order = new ReplyOrder(queue, globalClock)
    const seen = []
    const arrive = (kind, peer = 'a') => {
      queue.add(() => {
        seen.push(kind)
        vi.advanceTimersByTime(10)
        return false
      })
      order.queued(peer, kind, queue.newest)
    }
    const request = (name = 'reply', timeoutMs = 100_000) =>
      order.inOrder('a', timeoutMs, () => seen.push(name))
    return { queue, order, seen, arrive, request }
  }
  const value = { outcome: 'value', ...content }

  it.each([
    ['a lost connection', 'a', { outcome: 'lost' }, ['message', 'reply']],
    ["a reply behind another peer's message", 'b', value, ['reply', 'message']],
  ])('orders %s', async (_, sender, result, expected) => {
    const { queue, seen, arrive, request } = setUp()
    arrive('message', sender)
    request()(result)
    await queue.passed()
    expect(seen).toEqual(expected)
  })

  it('reports a timeout at once', () => {
    const { seen, arrive, request } = setUp()
    const reply = request('late', 100)
    arrive('message')
    vi.advanceTimersByTime(100)
    reply({ outcome: 'late' })
    expect(seen).toEqual(['late'])
  })

  it.each([
    ['message', 'before', 25, 3],
    ['request', 'before', 25, 3],
    ['message', 'after', 25, 3],
    ['request', 'after', 25, 3],
    ['request', 'before', 5_000, 50],
    ['message', 'before', 5_000, 60],
    ['request', 'after', 5_000, 60],
  ])(
    'if 60 %ss of 10 ms arrive %s our request, with a timeout of %i ms, waits for %i',
    async (kind, when, timeoutMs, count) => {
      const { queue, seen, arrive, request } = setUp()
      if (when === 'before') times(60, () => arrive(kind))
      const reply = request('reply', timeoutMs)
      if (when === 'after') times(60, () => arrive(kind))
      reply(value)
      await queue.passed()
      expect(seen.indexOf('reply')).toBe(count)
    },
  )

  it("does not wait for other peers' calls that arrived after those of its own peer", async () => {
    const { queue, seen, arrive, request } = setUp()
    arrive('message')
    arrive('request', 'b')
    request()(value)
    await queue.passed()
    expect(seen).toEqual(['message', 'reply', 'request'])
  })

  it.each([
    [499, ['request', 'reply']],
    [500, ['reply', 'request']],
  ])('after a request has waited for %i ms, gives %j', async (waitedMs, expected) => {
    const { queue, seen, arrive, request } = setUp()
    arrive('request')
    vi.advanceTimersByTime(waitedMs)
    request()(value)
    await queue.passed()
    expect(seen).toEqual(expected)
  })

  it('keeps a reply behind slow requests that arrived after its own was sent', async () => {
    const { queue, seen, arrive, request } = setUp()
    const reply = request()
    arrive('request')
    vi.advanceTimersByTime(60_000)
    reply(value)
    await queue.passed()
    expect(seen).toEqual(['request', 'reply'])
  })

  it.each(['message', 'request'])('keeps two replies behind a %s in order', async (kind) => {
    const { queue, seen, arrive, request } = setUp()
    arrive(kind)
    request('first')(value)
    await turn()
    request('second')(value)
    await queue.passed()
    expect(seen).toEqual([kind, 'first', 'second'])
  })

  it.each([
    ['takes an earlier reply along at an overload', 100_000, 500, ['first', 'second', 'request']],
    ['leaves an earlier reply behind at its timeout', 100, 0, ['second', 'request', 'first']],
  ])('%s', async (_, timeoutMs, backlogMs, order) => {
    const { queue, seen, arrive, request } = setUp()
    const first = request('first')
    arrive('request')
    vi.advanceTimersByTime(backlogMs)
    const second = request('second', timeoutMs)
    vi.advanceTimersByTime(100)
    first(value)
    second(value)
    await queue.passed()
    expect(seen).toEqual(order)
  })

  it('leaves an earlier reply behind at its signal, unless the member is overloaded', async () => {
    const { queue, seen, arrive, request } = setUp()
    const first = request('first')
    arrive('request')
    const second = request('second')
    first(value)
    const abort = second(value)
    abort()
    await queue.passed()
    expect(seen).toEqual(['second', 'request', 'first'])
  })

  it('lets the caller of a reply that has stopped waiting continue before a full queue runs', async () => {
    const { queue, order, seen, arrive } = setUp()
    times(2, () => arrive('request'))
    await turn()
    order.inOrder(
      'a',
      0,
      () =>
        void Promise.resolve()
          .then()
          .then(() => seen.push('caller')),
    )(value)
    arrive('message')
    queue.add(() => false, 16 * 1024 * 1024)
    await queue.passed()
    expect(seen.indexOf('caller')).toBeLessThan(seen.indexOf('message'))
  })

  it('takes no tick for the calls that follow a delayed reply', async () => {
    const { queue, arrive, request } = setUp()
    const nextTick = vi.spyOn(realTimers, 'nextTick')
    onTestFinished(() => vi.restoreAllMocks())
    times(2, () => arrive('message'))
    request()(value)
    times(2, () => arrive('message'))
    await queue.passed()
    expect(nextTick).toHaveBeenCalledOnce()
  })

  it('keeps a reply waiting although another request times out without one', async () => {
    const { queue, seen, arrive, request } = setUp()
    const [first, late] = [request('first'), request('late', 100)]
    arrive('request')
    first(value)
    vi.advanceTimersByTime(100)
    late({ outcome: 'late' })
    await queue.passed()
    expect(seen).toEqual(['late', 'request', 'first'])
  })

  it('delays no reply once the calls of its peer have started', async () => {
    const { queue, seen, arrive, request } = setUp()
    arrive('message')
    arrive('message', 'b')
    await turn()
    request()(value)
    await queue.passed()
    expect(seen).toEqual(['message', 'reply', 'message'])
  })

  it('needs no timer and no tick for replies that wait through no pause', async () => {
    const { queue, order, seen, request } = setUp()
    const costs = [vi.spyOn(globalClock, 'after'), vi.spyOn(realTimers, 'nextTick')]
    onTestFinished(() => vi.restoreAllMocks())
    times(2, () => {
      queue.add(() => void seen.push('message'))
      order.queued('a', 'message', queue.newest)
      request()(value)
    })
    await turn()
    expect(seen).toEqual(['message', 'reply', 'message', 'reply'])
    for (const cost of costs) expect(cost).not.toHaveBeenCalled()
  })

  it('needs one timer for all waiting replies', async () => {
    const { queue, arrive, request } = setUp()
    times(3, () => arrive('message'))
    times(5, () => request()(value))
    await turn()
    expect(vi.getTimerCount()).toBe(1)
    await queue.passed()
  })

  it('ends a wait once if its timeout passes during the first slice', async () => {
    const { queue, order, seen, arrive, request } = setUp()
    times(2, () => arrive('message'))
    request('reply', 5)(value)
    await queue.passed()
    expect(seen).toEqual(['message', 'reply', 'message'])
    expect(order.bytes).toBe(0)
  })

  const large = { ...value, data: { length: 16 * 1024 * 1024 } }

  it('lets the queue pause while a large reply waits', async () => {
    const { seen, arrive, request } = setUp()
    times(3, () => arrive('message'))
    request()(large)
    await turn()
    expect(seen).toEqual(['message'])
  })

  it('keeps at most 64 MiB of replies waiting at a time', async () => {
    const { queue, seen, arrive, request } = setUp()
    for (let round = 0; round < 2; round++) {
      arrive('message')
      times(4, (index) => request(index)(large))
      await queue.passed()
      expect(seen.splice(0)).toEqual([3, 'message', 0, 1, 2])
    }
  })

  it('leaves no record of a task in the queue', async () => {
    const { queue, arrive, request } = setUp()
    arrive('message')
    request()(value)
    await queue.passed()
    expect(queue.newest).toBeUndefined()
  })

  it('forgets the peers whose calls have all started', async () => {
    const { queue, order, arrive } = setUp()
    arrive('message', 'a')
    await queue.passed()
    arrive('message', 'b')
    expect([...order.peers.keys()]).toEqual(['b'])
  })
})

describe('streams whose messages wait', () => {
  async function pair(options) {
    const cluster = new VirtualCluster()
    onTestFinished(() => cluster[Symbol.asyncDispose]())
    const patience = { tcpTimeoutMs: 60_000, logger: { warn() {} } }
    const [a, b] = [
      await cluster.start('a', patience),
      await cluster.start('b', { ...patience, ...options }),
    ]
    const heard = []
    b.on('message', ({ bytes }) => heard.push(Buffer.from(bytes).toString()))
    return { cluster, a, b, heard, release: hold({ list: b }) }
  }

  it('keep at most 256 sockets open in a burst from Go', { tags: 'slow' }, async () => {
    const { cluster, a, b, heard } = await pair()
    for (let sent = 0; sent < 300; sent++) {
      const stream = await a.node.transport.dial(b.bound, patient)
      await stream.write(Buffer.from('\x08\x81\xaaUserMsgLen\x01x', 'latin1'))
      await stream.close()
    }
    await cluster.elapse(10)
    expect(300 - heard.length).toBeLessThanOrEqual(256)
  })

  it('count their data once, so that 9 MiB do not end the pauses', { tags: 'slow' }, async () => {
    const { cluster, a, b, heard } = await pair()
    void codeOf(a.sendReliable(b.bound, Buffer.alloc(9 * 1024 * 1024)))
    while (b.internal.unfinished.callbacks.tasks.size < 2) await cluster.elapse(10)
    expect(heard.length).toBe(0)
  })

  it('are not evicted, which would deliver their messages twice', async () => {
    const { cluster, a, b, heard, release } = await pair({ maxStreams: 1 })
    const first = a.sendReliable(b.bound, 'first')
    await cluster.elapse(1_100)
    const second = a.sendReliable(b.bound, 'second')
    await cluster.elapse(100)
    await release()
    await cluster.finish(Promise.all([first, second]))
    expect(heard).toEqual(['first', 'second'])
  })
})

describe('a member on a MemoryNetwork', () => {
  it('calls its listeners in the turn of arrival, however long they take', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    const listener = vi.fn(() => void vi.advanceTimersByTime(10))
    b.on('message', listener)
    await Promise.all(times(3, () => a.send('b', 'x')))
    await turn()
    expect(listener).toHaveBeenCalledTimes(3)
  })
})

describe('a sender that shuts down behind a backlog', () => {
  it('gets ERR_CLOSED for a message that is still delivered', async () => {
    const [a, b] = [await linkedMember('a'), await linkedMember('b')]
    await link(a, b)
    const listener = vi.fn()
    b.list.on('message', listener)
    const release = hold(b)
    const sent = codeOf(a.list.sendReliable('b', 'x'))
    await until(() => b.list.internal.unfinished.callbacks.tasks.size === 1)
    await a.list.shutdown()
    expect(await sent).toBe('ERR_CLOSED')
    await release()
    expect(listener).toHaveBeenCalledOnce()
  })
})
