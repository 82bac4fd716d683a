// What waiting in the queue of callbacks must not change. Throughput is in callback-queue.test.ts.

import { setImmediate as turn } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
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
  async function pair() {
    const [client, server] = [await linkedMember('client'), await linkedMember('server')]
    await link(client, server)
    const seen = []
    const row = () => {
      client.compute(2_500)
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
    await until(() => client.list.internal.unfinished.callbacks.added > 1)
    await client.links.ask('server', 'hearsay:nothing', content)
    await Promise.all([release(), call])
    expect(seen).toEqual(expected)
  })

  it('lets the caller abort while its reply waits', async () => {
    const { client, server, send } = await pair()
    server.links.handle('rows', () => void send.sendReliable())
    hold(client)
    const controller = new AbortController()
    const call = client.links.request('server', 'rows', '', {
      ...patient,
      signal: controller.signal,
    })
    await until(() => client.list.internal.unfinished.callbacks.added === 2)
    controller.abort()
    expect(await codeOf(call)).toBe('ERR_ABORTED')
  })
})

describe('ReplyOrder', () => {
  /** Each call takes a whole slice, so the queue pauses after it. */
  function setUp() {
    const time = { ms: 0, now: () => time.ms }
    const queue = new CallbackQueue(time)
    const order = new ReplyOrder(queue)
    const seen = []
    const arrive = (kind, peer = 'a') => {
      queue.add(() => {
        time.ms += 10
        seen.push(kind)
        return false
      })
      order.queued(peer, kind)
    }
    const request = (name = 'reply') => order.inOrder('a', () => seen.push(name))
    return { time, queue, order, seen, arrive, request }
  }
  const value = { outcome: 'value', ...content }

  it.each([
    ['a lost connection', 'a', { outcome: 'lost' }, ['message', 'reply']],
    ['a timeout', 'a', { outcome: 'late' }, ['reply', 'message']],
    ["a reply behind another peer's message", 'b', value, ['reply', 'message']],
  ])('orders %s', async (_, sender, result, expected) => {
    const { queue, seen, arrive, request } = setUp()
    arrive('message', sender)
    request()(result)
    await queue.passed()
    expect(seen).toEqual(expected)
  })

  it.each([
    [499, ['request', 'reply']],
    [500, ['reply', 'request']],
  ])('after a request has waited for %i ms, gives %j', async (waitedMs, expected) => {
    const { time, queue, seen, arrive, request } = setUp()
    arrive('request')
    time.ms += waitedMs
    request()(value)
    await queue.passed()
    expect(seen).toEqual(expected)
  })

  it('keeps a reply behind slow requests that arrived after its own was sent', async () => {
    const { time, queue, seen, arrive, request } = setUp()
    const reply = request()
    arrive('request')
    time.ms += 60_000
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

  it('delays no reply once the calls of its peer have started', async () => {
    const { queue, seen, arrive, request } = setUp()
    arrive('message')
    arrive('message', 'b')
    await turn()
    request()(value)
    await queue.passed()
    expect(seen).toEqual(['message', 'reply', 'message'])
  })

  it("counts a waiting reply's data towards the limit of the queue", async () => {
    const { seen, arrive, request } = setUp()
    times(3, () => arrive('message'))
    request()({ ...value, data: { length: 16 * 1024 * 1024 } })
    await turn()
    expect(seen).toHaveLength(4)
  })

  it('forgets the peers whose calls have all started', async () => {
    const { queue, order, arrive } = setUp()
    arrive('message', 'a')
    await queue.passed()
    arrive('message', 'b')
    expect([...order.newest.keys()]).toEqual(['b'])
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
    while (b.internal.unfinished.callbacks.added < 2) await cluster.elapse(10)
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
    await until(() => b.list.internal.unfinished.callbacks.added === 1)
    await a.list.shutdown()
    expect(await sent).toBe('ERR_CLOSED')
    await release()
    expect(listener).toHaveBeenCalledOnce()
  })
})
