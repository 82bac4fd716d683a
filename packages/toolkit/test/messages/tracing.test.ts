import { AsyncLocalStorage } from 'node:async_hooks'
import { tracingChannel } from 'node:diagnostics_channel'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createTestNetwork } from '../../src/testing.ts'

const EVENTS = ['start', 'end', 'asyncStart', 'asyncEnd', 'error']

/** Records the events of a channel, each with a copy of its context. */
function record(name, start = (_context) => undefined) {
  const seen = []
  const handlers = Object.fromEntries(
    EVENTS.map((event) => [
      event,
      (context) => {
        if (event === 'start') start(context)
        seen.push({ event, ...context })
      },
    ]),
  )
  const channel = tracingChannel(`hearsay:${name}`)
  channel.subscribe(handlers)
  onTestFinished(() => channel.unsubscribe(handlers))
  return seen
}

const eventsOf = (seen) => seen.map(({ event }) => event).join(' ')

describe('tracing channels', () => {
  it("report each call with its member and name, but without the application's data", async () => {
    await using network = createTestNetwork()
    const [a, b] = [await network.join({ name: 'a' }), await network.join({ name: 'b' })]
    const names = ['publish', 'deliver', 'ask', 'handle', 'claim', 'lock']
    const seen = names.map((name) => record(name))
    b.topic('t').subscribe(() => 'secret')
    b.handle('h', async () => 'secret')
    await a.topic('t').publish('secret')
    expect(await a.ask('b', 'h', 'secret')).toBe('secret')
    await a.claim('c', { ttlMs: 1000 })
    expect(await a.lock('l', () => 'secret')).toBe('secret')
    for (const each of seen) expect(eventsOf(each)).toBe('start end asyncStart asyncEnd')
    expect(seen.map((each) => each.at(-1))).toMatchObject([
      { member: 'a', name: 't', result: { receivers: 1 } },
      { member: 'b', name: 't', from: 'a' },
      { member: 'a', name: 'h', to: 'b' },
      { member: 'b', name: 'h', from: 'a' },
      { member: 'a', name: 'c', result: true },
      { member: 'a', name: 'l' },
    ])
    expect(JSON.stringify(seen)).not.toContain('secret')
  })

  it('report an error without keeping it from reaching the caller', async () => {
    await using network = createTestNetwork()
    const a = await network.join()
    const [asks, handles, publishes] = ['ask', 'handle', 'publish'].map((name) => record(name))
    a.handle('h', () => {
      throw new Error('no')
    })
    await expect(a.ask(a.self, 'h', 1)).rejects.toMatchObject({ code: 'ERR_HANDLER' })
    await expect(a.ask(undefined, 'h', 1)).rejects.toMatchObject({ code: 'ERR_CONFIG' })
    await expect(a.topic('t').publish(() => 1)).rejects.toMatchObject({ code: 'ERR_DATA' })
    expect(eventsOf(asks.slice(0, 5))).toBe('start end error asyncStart asyncEnd')
    expect(eventsOf(handles)).toBe('start error end asyncStart asyncEnd')
    expect(publishes.at(-1).error.code).toBe('ERR_DATA')
  })

  it('run listeners, handlers and lock callbacks inside a bound AsyncLocalStorage', async () => {
    await using network = createTestNetwork()
    const [a, b] = [await network.join(), await network.join()]
    const store = new AsyncLocalStorage()
    for (const name of ['deliver', 'handle', 'lock']) {
      const { start } = tracingChannel(`hearsay:${name}`)
      start.bindStore(store, (context) => `${name} ${context.name}`)
      onTestFinished(() => start.unbindStore(store))
    }
    const heard = []
    b.topic('t').subscribe(() => heard.push(store.getStore()))
    b.handle('h', () => store.getStore())
    await a.topic('t').publish(1)
    expect(await a.ask(b.self, 'h', 1)).toBe('handle h')
    expect(await a.lock('l', () => store.getStore())).toBe('lock l')
    expect(heard).toEqual(['deliver t'])
  })
})

describe('the `error` event', () => {
  const fail = (text) => () => {
    throw new Error(text)
  }

  it('receives errors thrown by listeners, which are then not logged', async () => {
    await using network = createTestNetwork()
    const warnings = []
    const a = await network.join({ logger: { info() {}, warn: (text) => warnings.push(text) } })
    const errors = []
    const stop = a.on('error', (error, { source, name }) =>
      errors.push([error.message, source, name]),
    )
    a.topic('t').subscribe(async () => fail('topic')())
    a.map('m').on('change', fail('map'))
    a.presence('p').on('change', fail('presence'))
    a.on('join', fail('member'))
    await a.topic('t').publish(1)
    await a.map('m').set('k', 1)
    a.presence('p').track('ann', {})
    await network.join()
    expect(errors.sort()).toEqual([
      ['map', 'map', 'm'],
      ['member', 'cluster', undefined],
      ['presence', 'presence', 'p'],
      ['topic', 'topic', 't'],
    ])
    expect(warnings).toEqual([])
    stop()
    await a.topic('t').publish(1)
    await network.advance(1)
    expect(warnings).toEqual([expect.stringContaining('the topic "t" failed: Error: topic')])
  })

  it('does not swallow an error that an `error` listener throws, which is logged instead', async () => {
    await using network = createTestNetwork()
    const warnings = []
    const a = await network.join({ logger: { info() {}, warn: (text) => warnings.push(text) } })
    a.on('error', fail('again'))
    a.topic('t').subscribe(fail('first'))
    await a.topic('t').publish(1)
    expect(warnings).toEqual([expect.stringContaining('`error` failed: Error: again')])
  })
})

describe("the `mayHaveRun` property of a request's error", () => {
  it('is false exactly when the handler certainly did not run', { tags: 'slow' }, async () => {
    await using network = createTestNetwork()
    const [a, b] = [await network.join(), await network.join({ name: 'b' })]
    b.handle('throws', () => Promise.reject(new Error('no')))
    b.handle('hangs', () => new Promise(() => undefined))
    b.handle('returns a function', () => () => 1)
    const outcome = (...given) => a.ask(...given).catch((error) => [error.code, error.mayHaveRun])
    expect(await outcome('nobody', 'hangs', 1)).toEqual(['ERR_UNKNOWN_MEMBER', false])
    expect(await outcome('b', 'unknown', 1)).toEqual(['ERR_NO_HANDLER', false])
    expect(await outcome({ any: true }, 'unknown', 1)).toEqual(['ERR_NO_HANDLER', false])
    expect(await outcome('b', 'hangs', () => 1)).toEqual(['ERR_DATA', false])
    expect(await outcome('b', 'hangs', 1, { signal: AbortSignal.abort() })).toEqual([
      'ERR_ABORTED',
      false,
    ])
    expect(await outcome('b', 'throws', 1)).toEqual(['ERR_HANDLER', true])
    expect(await outcome('b', 'returns a function', 1)).toEqual(['ERR_HANDLER', true])
    expect(await outcome('b', 'hangs', 1, { timeoutMs: 100 })).toEqual(['ERR_TIMEOUT', true])
    const controller = new AbortController()
    b.handle('is given up', () => new Promise(() => controller.abort()))
    expect(await outcome('b', 'is given up', 1, { signal: controller.signal })).toEqual([
      'ERR_ABORTED',
      true,
    ])
    b.handle('crashes', () => new Promise(() => network.crash(b)))
    expect(await outcome('b', 'crashes', 1, { timeoutMs: 60_000 })).toEqual([
      'ERR_MEMBER_GONE',
      true,
    ])
    await network.advance(30_000)
    expect(await outcome('b', 'hangs', 1)).toEqual(['ERR_MEMBER_GONE', false])
    await a.leave()
    expect(await outcome('b', 'hangs', 1)).toEqual(['ERR_CLOSED', false])
  })
})

describe('trace headers', () => {
  it('stay with their own message or request, even when several are sent in one event loop turn or are delivered locally', async () => {
    await using network = createTestNetwork()
    const [a, b] = [await network.join({ name: 'a' }), await network.join({ name: 'b' })]
    let next = 0
    const number = ({ headers }) => Object.assign(headers, { number: String(next++), notText: 1n })
    record('publish', number)
    record('ask', number)
    const [deliveries, handles] = [record('deliver'), record('handle')]
    for (const each of [a, b]) {
      each.topic('t').subscribe(() => undefined)
      each.handle('h', () => undefined)
    }
    await Promise.all([1, 2, new Uint8Array(1)].map((data) => a.topic('t').publish(data)))
    await Promise.all([a.ask('a', 'h', 1), a.ask('b', 'h', 1)])
    const headersAt = (member) =>
      [...deliveries, ...handles]
        .filter((each) => each.event === 'start' && each.member === member)
        .map(({ headers }) => headers)
    expect(headersAt('a')).toEqual(['0', '1', '2', '3'].map((number) => ({ number })))
    expect(headersAt('b')).toEqual(['0', '1', '2', '4'].map((number) => ({ number })))
  })

  it('are left out if they are too large', async () => {
    await using network = createTestNetwork()
    const [a, b] = [await network.join(), await network.join()]
    record('ask', ({ headers }) => Object.assign(headers, { baggage: 'é'.repeat(4_096) }))
    const handles = record('handle')
    b.handle('h', () => 'answer')
    expect(await a.ask(b.self, 'h', 1)).toBe('answer')
    expect(handles[0].headers).toEqual({})
  })
})
