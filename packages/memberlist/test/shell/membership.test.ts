import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import type { Memberlist, MemberlistEvent } from '../../src/index.ts'
import { timeoutError, unreachableError } from '../../src/transport/errors.ts'
import { bytes, text } from './bytes.ts'
import { failure } from './errors.ts'
import { addressOf, settle, VirtualCluster, view } from './virtual-cluster.ts'

describe('a cluster', () => {
  it('forms when each new member joins any existing member', async () => {
    await using cluster = new VirtualCluster()
    const lists = await cluster.startAll(['a', 'b', 'c', 'd'])
    for (const list of lists) {
      expect(list.members.map(({ name }) => name)).toEqual(['a', 'b', 'c', 'd'])
      expect(list.members.filter(({ local }) => local)).toEqual([list.local])
    }
  })

  it('forms on IPv6 as well', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a', { at: { host: 'fd00::1', port: 7946 } })
    const b = await cluster.start('b', { at: { host: 'fd00::2', port: 7946 } })
    await cluster.finish(b.join(['[fd00::1]:7946']))
    await cluster.until(() => a.members.length === 2)
    expect(a.member('b')).toMatchObject({ host: 'fd00::2', port: 7946 })
    expect((await cluster.finish(a.ping('b'))).payload).toHaveLength(0)
  })

  it('lists a member as failed everywhere if that member stops without leaving', async () => {
    await using cluster = new VirtualCluster()
    const [a, b, c] = await cluster.startAll(['a', 'b', 'c'])
    await c.shutdown()
    await cluster.until(() => view(a).c === 'failed' && view(b).c === 'failed')
    expect(a.members).toHaveLength(2)
  })

  it('reports a crash with a fail event, and without any warning', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    const warnings: string[] = []
    a.on('warning', ({ text }) => warnings.push(text))
    await b.shutdown()
    await cluster.until(() => view(a).b === 'failed')
    await cluster.elapse(10_000)
    expect(warnings).toEqual([])
    expect(a.stats().streams.failed).toBeGreaterThan(0)
    expect(a.stats().streams.blocked).toBe(0)
  })

  it('emits a warning with advice if a member answers over UDP but not over TCP', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    const warnings: string[] = []
    a.on('warning', ({ code, text }) => warnings.push(`${code}: ${text}`))
    const transport = cluster.network.at(a.local.host, a.local.port)
    if (transport === undefined) throw new Error('a has one')
    transport.dial = (to, { timeoutMs }) => Promise.reject(timeoutError(to, timeoutMs))
    await cluster.until(() => warnings.length > 0)
    expect(view(a).b).toBe('alive')
    expect(a.stats().streams.blocked).toBe(1)
    expect(warnings).toEqual([
      `exchange-failed: ${addressOf(b)} did not accept a connection within 10000 ms. ` +
        'b answers over UDP. Is TCP port 7946 open in both directions?',
    ])
  })

  it.each(['EMFILE', 'EADDRNOTAVAIL'])('blames no firewall for its own %s', async (code) => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a', 'b'])
    const warnings = []
    a.on('warning', ({ text }) => warnings.push(text))
    cluster.network.at(a.local.host, a.local.port).dial = (to) =>
      Promise.reject(unreachableError(to, Object.assign(new Error(code), { code })))
    await cluster.until(() => warnings.length > 0)
    expect(warnings[0]).toMatch(/This (process|machine) has no free/)
    expect(warnings[0]).not.toContain('Is TCP port')
    expect(a.stats().streams.blocked).toBe(0)
  })

  it('refuses to look up a member if the name is undefined', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    expect(() => a.member(undefined)).toThrow('name must be a string')
  })

  it('detects no failures if probeIntervalMs is 0', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'], {
      probeIntervalMs: 0,
      reconnectIntervalMs: 0,
    })
    await b.shutdown()
    await cluster.elapse(10_000)
    expect(view(a).b).toBe('alive')
  })

  it('converges by push/pulls alone, after which each push/pull is tiny', {
    tags: 'slow',
  }, async () => {
    await using cluster = new VirtualCluster()
    const silent = { probeIntervalMs: 0, gossipIntervalMs: 0, reconnectIntervalMs: 0 }
    const passive = { ...silent, pushPullIntervalMs: 0 }
    const a = await cluster.start('a', { ...silent, pushPullIntervalMs: 1_000 })
    const b = await cluster.start('b', passive)
    await cluster.join(a, b)
    // The first push/pull comes at a random time, and must not be between these joins.
    cluster.network.partition([a.local], [b.local])
    // Who joins tells of itself only whom it joins.
    await cluster.join(await cluster.start('with a', passive), a)
    await cluster.join(await cluster.start('with b', passive), b)
    expect([a.members.length, b.members.length]).toEqual([3, 3])
    cluster.network.heal()
    await cluster.until(() => cluster.members.every(({ members }) => members.length === 4))
    const spent = a.stats().streams
    await cluster.elapse(20_000)
    const { streams } = a.stats()
    expect(streams.opened - spent.opened).toBe(20)
    expect((streams.bytesSent - spent.bytesSent) / 20).toBeLessThan(100)
    expect((streams.bytesReceived - spent.bytesReceived) / 20).toBeLessThan(100)
  })

  it('reconnects by itself when a partition heals, even after a long time', {
    tags: 'slow',
  }, async () => {
    await using cluster = new VirtualCluster()
    const lists = await cluster.startAll(['a', 'b', 'c', 'd'])
    const [a, b, c, d] = lists
    cluster.network.partition([a.local, b.local], [c.local, d.local])
    await cluster.until(() => lists.every((list) => list.members.length === 2))
    await cluster.elapse(60_000)
    cluster.network.heal()
    await cluster.until(() => lists.every((list) => list.members.length === 4), 20_000)
  })

  it('stays split after a partition if reconnecting is turned off, as in Go', {
    tags: 'slow',
  }, async () => {
    await using cluster = new VirtualCluster()
    const off = { reconnectIntervalMs: 0, gossipToTheDeadMs: 0 }
    const [a, b] = await cluster.startAll(['a', 'b'], off)
    cluster.network.partition([a.local], [b.local])
    await cluster.until(() => a.members.length === 1 && b.members.length === 1)
    cluster.network.heal()
    await cluster.elapse(60_000)
    expect([a.members.length, b.members.length]).toEqual([1, 1])
  })

  it("finds a seed again after the seed's DNS name has changed to a new address", async () => {
    await using cluster = new VirtualCluster()
    let seed = '10.0.0.1'
    const resolver = { addresses: async () => [seed], services: async () => [] }
    const a = await cluster.start('a')
    const b = await cluster.start('b', { resolver })
    await cluster.finish(b.join(['seed.example']))
    await a.shutdown()
    await cluster.until(() => b.members.length === 1)
    seed = '10.0.0.99'
    await cluster.start('a2', { at: { host: seed, port: 7946 } })
    await cluster.until(() => b.members.length === 2, 20_000)
    expect(b.members.map(({ name }) => name)).toEqual(['a2', 'b'])
  })
})

describe('a restarted member', () => {
  it('is accepted at once under the same name and address', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    const at = { host: b.local.host, port: b.local.port }
    for (const _ of [1, 2, 3]) await cluster.finish(b.updateMeta(bytes('higher')))
    await b.shutdown()
    await cluster.until(() => view(a).b === 'failed')
    await cluster.elapse(1_000)
    const again = await cluster.start('b', { at, meta: bytes('new life') })
    await cluster.join(again, a)
    await cluster.until(() => text(a.member('b')?.meta ?? bytes('')) === 'new life', 200)
    expect(view(a)).toEqual({ a: 'alive', b: 'alive' })
  })

  it('is accepted when all members restart at the same time', async () => {
    await using cluster = new VirtualCluster()
    const names = ['a', 'b', 'c', 'd']
    const lists = await cluster.startAll(names)
    const places = lists.map(({ local }) => ({ host: local.host, port: local.port }))
    for (const list of lists) await list.shutdown()
    await cluster.elapse(1_000)
    const again: Memberlist[] = []
    for (const [index, name] of names.entries()) {
      again.push(await cluster.start(name, { at: places[index] }))
    }
    for (const list of again.slice(1)) await cluster.join(list, again[0])
    await cluster.until(() => again.every((list) => list.members.length === 4), 2_000)
    for (const list of again) expect(list.stats().members.failed).toBe(0)
  })

  it('can return at another address after leaving, but not while it is listed as alive', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    const conflicts: MemberlistEvent[] = []
    a.on('conflict', (event) => conflicts.push(event))
    const other = await cluster.start('b')
    await cluster.finish(other.join([addressOf(a)]).catch(() => undefined))
    await cluster.until(() => conflicts.length > 0)
    expect(conflicts[0]).toMatchObject({
      existing: { name: 'b', host: b.local.host },
      other: { name: 'b', host: other.local.host },
    })
    expect(a.member('b')?.host).toBe(b.local.host)
    expect(a.stats().rejected['name-conflict']).toBeGreaterThan(0)
    await other.shutdown()
    await cluster.finish(b.leave())
    await cluster.until(() => view(a).b === 'left')
    await b.shutdown()
    await cluster.elapse(1_000)
    const moved = await cluster.start('b')
    await cluster.join(moved, a)
    await cluster.until(() => a.member('b')?.host === moved.local.host, 1_000)
  })

  it('can return at another address after failing, if deadNodeReclaimMs allows it', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'], { deadNodeReclaimMs: 60_000 })
    await b.shutdown()
    await cluster.until(() => view(a).b === 'failed')
    await cluster.elapse(1_000)
    const moved = await cluster.start('b', { deadNodeReclaimMs: 60_000 })
    await cluster.finish(moved.join([addressOf(a)]).catch(() => undefined))
    await cluster.until(() => a.member('b')?.host === moved.local.host, 5_000)
    expect(view(a).b).toBe('alive')
  })
})

describe('updateMeta()', () => {
  it('resolves after the new metadata has been gossiped to all members', async () => {
    await using cluster = new VirtualCluster()
    const lists = await cluster.startAll(['a', 'b', 'c'])
    const { incarnation } = lists[1].local
    await cluster.finish(lists[1].updateMeta(bytes('role=db')))
    await cluster.until(() =>
      lists.every((list) => text(list.member('b')?.meta ?? bytes('')) === 'role=db'),
    )
    expect(lists[1].local.incarnation).toBeGreaterThan(incarnation)
  })

  it('resolves when the last other member leaves meanwhile', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    const told = a.updateMeta('draining')
    await cluster.finish(b.close())
    await expect(cluster.finish(told)).resolves.toBeUndefined()
  })

  it('adds one listener to a signal that many calls share', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a', 'b'])
    const { signal } = new AbortController()
    const calls = Array.from({ length: 20 }, (_, load) => a.updateMeta(`${load}`, { signal }))
    expect(getEventListeners(signal, 'abort')).toHaveLength(1)
    await cluster.finish(Promise.all(calls))
    expect(getEventListeners(signal, 'abort')).toHaveLength(0)
  })

  it('takes effect at once if the member is alone', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a'])
    await a.updateMeta(bytes('alone'))
    expect(text(a.local.meta)).toBe('alone')
  })

  it('refuses more than 512 bytes, and keeps the old metadata', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a'], { meta: bytes('former') })
    const error = await failure('ERR_TOO_LARGE', () => a.updateMeta(new Uint8Array(513)))
    expect(error.data).toEqual({ bytes: 513, limit: 512 })
    expect(text(a.local.meta)).toBe('former')
    await a.updateMeta(new Uint8Array(512))
    expect(a.local.meta).toHaveLength(512)
  })

  it('keeps the new metadata even if gossiping it times out', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a', 'b'], { gossipIntervalMs: 0, probeIntervalMs: 0 })
    const told = a.updateMeta(bytes('slow'), { timeoutMs: 100 })
    await failure('ERR_TIMEOUT', cluster.finish(told))
    expect(text(a.local.meta)).toBe('slow')
    await failure('ERR_CONFIG', () => a.updateMeta(bytes(''), { timeoutMs: -1 }))
  })

  it('stops waiting when the signal fires, while the change keeps spreading', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a', 'b'], { gossipIntervalMs: 0, probeIntervalMs: 0 })
    const stop = new AbortController()
    const told = failure('ERR_ABORTED', a.updateMeta(bytes('slow'), { signal: stop.signal }))
    stop.abort()
    await told
    expect(text(a.local.meta)).toBe('slow')
    expect(a.stats().queue.membership).toBeGreaterThan(0)
    await failure('ERR_ABORTED', () => a.updateMeta(bytes('no'), { signal: stop.signal }))
    expect(text(a.local.meta)).toBe('slow')
  })

  it('fails if the member has left or is shut down, even during the call', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    const waiting = failure('ERR_CLOSED', a.updateMeta(bytes('1')))
    await a.shutdown()
    await waiting
    await failure('ERR_CLOSED', () => a.updateMeta(bytes('2')))
    await cluster.finish(b.leave())
    await failure('ERR_CLOSED', () => b.updateMeta(bytes('3')))
  })
})

describe('leave()', () => {
  it('makes all members report a leave and not a failure', async () => {
    await using cluster = new VirtualCluster()
    const [a, b, c] = await cluster.startAll(['a', 'b', 'c'])
    const events: string[] = []
    for (const list of [a, b]) list.on('event', ({ type }) => events.push(type))
    await cluster.finish(c.leave())
    await c.shutdown()
    await cluster.elapse(3_000)
    expect(events).toEqual(['leave', 'leave'])
    expect([view(a).c, view(b).c]).toEqual(['left', 'left'])
  })

  it('runs only once for repeated calls, and keeps the member running until shutdown', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    const seen: string[] = []
    b.on('message', (event) => seen.push(text(event.bytes)))
    await cluster.finish(Promise.all([a.leave(), a.leave()]))
    await cluster.finish(a.leave())
    expect(a.local.state).toBe('left')
    await a.send('b', bytes('still here'))
    await settle()
    expect(seen).toEqual(['still here'])
    expect(b.stats().protocol.deadMessages).toBe(1)
  })

  it('does not wait for members that are leaving at the same time', async () => {
    await using cluster = new VirtualCluster()
    const lists = await cluster.startAll(['a', 'b', 'c'])
    await cluster.finish(Promise.all(lists.map((list) => list.leave())))
    expect(lists.map((list) => list.local.state)).toEqual(['left', 'left', 'left'])
  })

  it('returns at once if the member is alone', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a'])
    await a.leave({ timeoutMs: 0 })
    expect(a.local.state).toBe('left')
  })

  it('rejects if gossiping times out, but still marks the member as left', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a', 'b'], { gossipIntervalMs: 0, probeIntervalMs: 0 })
    const error = await failure('ERR_TIMEOUT', cluster.finish(a.leave({ timeoutMs: 50 })))
    expect(error.data).toEqual({ timeoutMs: 50 })
    expect(a.local.state).toBe('left')
  })

  it('stops waiting when the signal fires, but still marks the member as left', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    await failure('ERR_ABORTED', () => a.leave({ signal: AbortSignal.abort() }))
    expect(a.local.state).toBe('alive')
    const stop = new AbortController()
    const leaving = failure('ERR_ABORTED', a.leave({ signal: stop.signal }))
    stop.abort()
    await leaving
    expect(a.local.state).toBe('left')
    await cluster.finish(a.leave())
    expect(view(b).a).toBe('left')
  })

  it('waits until even a suspected member has been notified', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    cluster.network.partition([a.local], [b.local])
    await cluster.until(() => view(a).b === 'suspect')
    cluster.network.heal()
    await cluster.finish(a.leave())
    await cluster.until(() => view(b).a === 'left', 100)
  })

  it('rejects an invalid timeout, and a call after shutdown', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a'])
    await failure('ERR_CONFIG', () => a.leave({ timeoutMs: 1.5 }))
    expect(a.local.state).toBe('alive')
    await a.shutdown()
    await failure('ERR_CLOSED', () => a.leave())
  })
})

describe('disposing of a member with `await using`', () => {
  it('makes the other members report a leave and not a failure', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    await cluster.finish(b[Symbol.asyncDispose]())
    expect(view(a).b).toBe('left')
    expect(cluster.network.at(b.bound.host, b.bound.port)).toBeUndefined()
  })

  it('tells the seed that the member has left, even if the join is still in progress', async () => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    const b = await cluster.start('b')
    const joining = b.join([addressOf(a)]).then(({ joined }) => joined)
    await cluster.finish(b[Symbol.asyncDispose]())
    expect(view(a).b).toBe('left')
    expect(await joining).toBe(1)
  })

  it.each([
    ['it never joined a cluster', async () => undefined, 50],
    [
      'the seed does not answer',
      async (a: Memberlist) => void a.join(['10.0.0.9']).catch(() => undefined),
      1_100,
    ],
    ['it has left already', (a: Memberlist) => a.leave(), 50],
    ['it was shut down already', (a: Memberlist) => a.shutdown(), 50],
  ])('finishes quickly if %s', async (_what, before, limitMs) => {
    await using cluster = new VirtualCluster()
    const a = await cluster.start('a')
    cluster.network.partition([{ host: '10.0.0.9', port: 7946 }], [a.local])
    await before(a)
    let isOver = false
    const disposed = Promise.all([a[Symbol.asyncDispose](), a[Symbol.asyncDispose]()])
    void disposed.then(() => {
      isOver = true
    })
    await cluster.until(() => isOver, limitMs)
  })

  it('finishes within five seconds even if no member can be reached', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a', 'b'], { gossipIntervalMs: 0, probeIntervalMs: 0 })
    const leaving = a.leave({ timeoutMs: 3_600_000 }).catch(() => undefined)
    let isOver = false
    void a[Symbol.asyncDispose]().then(() => {
      isOver = true
    })
    await cluster.until(() => isOver, 5_100)
    await leaving
  })
})

describe('shutdown()', () => {
  it('runs only once, and closes the transport', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a'])
    const { host, port } = a.bound
    await Promise.all([a.shutdown(), a.shutdown(), a[Symbol.asyncDispose]()])
    expect(cluster.network.at(host, port)).toBeUndefined()
  })

  it('ends all pending calls', async () => {
    await using cluster = new VirtualCluster()
    const [a] = await cluster.startAll(['a', 'b'], { gossipIntervalMs: 0, probeIntervalMs: 0 })
    const waiting = [a.updateMeta(bytes('x')), a.leave(), a.ping('b')]
    const failed = waiting.map((promise) => failure('ERR_CLOSED', promise))
    await a.shutdown()
    await Promise.all(failed)
  })

  it('stops all events from the member', async () => {
    await using cluster = new VirtualCluster()
    const [a, b] = await cluster.startAll(['a', 'b'])
    let events = 0
    a.on('event', () => events++)
    void b.sendReliable('a', new Uint8Array(1_000_000)).catch(() => undefined)
    await cluster.elapse(10)
    await a.shutdown()
    const before = events
    await b.send({ host: '10.0.0.1', port: 7946 }, bytes('anybody there'))
    await cluster.elapse(5_000)
    expect(events).toBe(before)
  })
})
