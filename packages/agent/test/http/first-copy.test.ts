import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { ignoreStalls } from '../../../../test/support/stalls.ts'
import { FirstCopy } from '../../src/daemon/lifecycle/first-copy.ts'
import { apiOf } from '../fakes/api.ts'
import { memberOf } from '../fakes/fake-memberlist.ts'
import { FakeStore } from '../fakes/fake-store.ts'

ignoreStalls()

describe("During its initial copy of the cluster's keys, an agent", () => {
  beforeEach(() => void vi.useFakeTimers())
  afterEach(() => void vi.useRealTimers())

  function stateOf(copy) {
    if (copy.holds('write')) return 'awaited'
    return copy.isIncomplete ? 'incomplete' : 'complete'
  }

  function started(search = {}, counters = {}, { evidence = {}, ...calls } = {}) {
    const store = new FakeStore()
    store.counters = counters
    store.evidence = evidence
    Object.assign(store.copy, calls)
    const copy = new FirstCopy(store, search)
    onTestFinished(() => copy[Symbol.dispose]())
    copy.begin(900)
    const after = (ms: number, now = store.counters) => {
      store.counters = now
      vi.advanceTimersByTime(ms)
      return stateOf(copy)
    }
    return { after, copy }
  }

  test('delays requests until it has joined and caught up, but does not delay them again if its store falls behind later', () => {
    const search = { isJoining: true }
    const { after } = started(search)
    expect(after(3_000)).toBe('awaited')
    search.isJoining = false
    expect(after(3_000, { peers: 2, peersAhead: 1 })).toBe('awaited')
    expect(after(20, { peers: 2 })).toBe('complete')
    expect(after(1_000, { peers: 3, peersAhead: 1 })).toBe('complete')
  })

  test('delays requests for at most ten seconds, and then marks its data as incomplete until the copy finishes', () => {
    const { after } = started({}, { peers: 1, peersAhead: 1 })
    expect([after(9_990), after(10), after(60_000)]).toEqual([
      'awaited',
      'incomplete',
      'incomplete',
    ])
    expect(after(250, { peers: 1 })).toBe('complete')
  })

  test('delays requests for 0.9 s if it is a seed with an empty store, and delays them again if another member connects soon afterwards', () => {
    const { after } = started()
    expect([after(890), after(10)]).toEqual(['awaited', 'complete'])
    expect(after(1_000, { peers: 1, peersAhead: 1 })).toBe('awaited')
  })

  test('does not delay requests again when its first peer joins long after startup', () => {
    const { after } = started()
    after(11_000)
    expect(after(1_000, { peers: 1, peersAhead: 1 })).toBe('complete')
  })

  test('still copies from a member that a join finds after ten seconds', () => {
    const { after } = started({ isJoining: true })
    after(10_500)
    expect(after(250, { peers: 1 })).toBe('complete')
    expect(after(250, { peers: 2, peersAhead: 1 })).toBe('incomplete')
  })

  test('delays reads for 0.9 s and writes for 10 s if it already has keys of its own and no member answers', () => {
    const { after, copy } = started({ isJoining: true }, { keys: 1 })
    const held = (ms: number) => after(ms) && ['read', 'write'].filter((kind) => copy.holds(kind))
    expect([held(890), held(10), held(9_100)]).toEqual([['read', 'write'], ['write'], []])
  })

  test('waits to be found before it trusts that a key is absent, if it has keys and its join fails', () => {
    const search = { isJoining: true }
    const { after, copy } = started(search, { keys: 1 })
    search.isJoining = false
    after(100)
    expect(copy.holds('absence')).toBe(true)
  })

  test('keeps delaying reads of its own keys after 0.9 s while it copies from a peer', () => {
    const { after, copy } = started({}, { keys: 1, peers: 1, peersAhead: 1 })
    after(1_000)
    expect(copy.holds('read')).toBe(true)
  })

  test.each([
    ['a lone agent with keys', {}, { keys: 1 }, 'complete'],
    ['an agent whose addresses do not answer', { isSeeking: true }, { keys: 1 }, 'incomplete'],
    ['a full store', {}, { peers: 1, peersAhead: 1, full: true }, 'incomplete'],
  ])('does not delay requests in the case of %s', (_name, search, counters, state) => {
    expect(stateOf(started(search, counters).copy)).toBe(state)
  })

  test('keeps delaying reads after 0.9 s if its store is empty and its join is running', () => {
    const { after, copy } = started({ isJoining: true })
    after(1_000)
    expect(copy.holds('read')).toBe(true)
  })

  test('serves reads at once if it has keys and no cluster to join', () => {
    expect(started({}, { keys: 1 }).copy.holds('read')).toBe(false)
  })

  test('does not trust that a key is absent while it copies from a peer', () => {
    expect(started({}, { peers: 1, peersAhead: 1 }).copy.holds('absence')).toBe(true)
  })

  test.each([
    ['0.9 s if it is alone', {}, 900],
    ['ten seconds if its join is still running', { isJoining: true }, 10_000],
  ])('trusts that a key is absent after %s', (_name, search, ms) => {
    const { after, copy } = started(search)
    after(ms - 10)
    expect(copy.holds('absence')).toBe(true)
    after(10)
    expect(copy.holds('absence')).toBe(false)
  })

  test('waits to be found if its store is empty, even if it has copied a peer that has just started', () => {
    const { after } = started({}, { peers: 1 }, { evidence: { oldestEntryAgeMs: 0 } })
    expect(after(20, { peers: 2, peersAhead: 1 })).toBe('awaited')
  })

  test('counts its data as complete once a peer has found it, although its join has failed', () => {
    expect(stateOf(started({ isSeeking: true }, { peers: 1 }).copy)).toBe('complete')
  })

  test('counts its data as complete if it finds its cluster long after a failed join', () => {
    const { after } = started({ isSeeking: true })
    expect(after(60_000)).toBe('incomplete')
    expect(after(250, { peers: 1 })).toBe('complete')
  })

  test('keeps checking requests while it is alone, since a member may still call', () => {
    expect(started({}, { keys: 1 }).copy.isOver).toBe(false)
  })

  test('keeps marking its answers if it shuts down before it has the keys', () => {
    const { copy } = started({}, { peers: 1, peersAhead: 1 })
    copy[Symbol.dispose]()
    expect(copy.isOver).toBe(false)
  })

  describe('whose source has gone with keys that have not arrived', () => {
    function interrupted() {
      const lost = ['source']
      const forget = (name) => name === lost[0] && lost.pop() === name
      return started({}, { peers: 1 }, { evidence: { lost }, forget }).copy
    }

    test('marks its data as incomplete', () => expect(stateOf(interrupted())).toBe('incomplete'))

    test('names that source', () => expect(interrupted().lostSources).toEqual(['source']))

    test('counts its data as complete once that source is dismissed', () => {
      const copy = interrupted()
      expect(copy.dismiss('source')).toBe(true)
      expect(stateOf(copy)).toBe('complete')
    })

    test('reports that it was not waiting for another member that is dismissed', () => {
      expect(interrupted().dismiss('other')).toBe(false)
    })
  })

  test('reports that it was not waiting for a member that is dismissed after the copy', () => {
    const { copy } = started({}, { peers: 1 }, { forget: () => true })
    expect(copy.dismiss('source')).toBe(false)
  })

  describe('whose clock no other member has checked', () => {
    const unchecked = { isClockChecked: (peers) => peers === 0 }

    test('delays a write with a time to live for at most ten seconds', () => {
      const { after, copy } = started({}, { peers: 1 }, unchecked)
      after(9_990)
      expect(copy.holds('expiry')).toBe(true)
      after(10)
      expect(copy.holds('expiry')).toBe(false)
    })

    test.each([
      ['delays', { isJoining: true }, true],
      ['does not delay', { isJoining: false }, false],
    ])('%s a write with a time to live if it has no peer and %j', (_name, search, isHeld) => {
      expect(started(search, {}, unchecked).copy.holds('expiry')).toBe(isHeld)
    })

    test('keeps checking requests after the copy, until its clock has been checked', () => {
      let isChecked = false
      const { after, copy } = started({}, { peers: 1 }, { isClockChecked: () => isChecked })
      expect(copy.isOver).toBe(false)
      isChecked = true
      after(20)
      expect(copy.isOver).toBe(true)
    })
  })
})

describe('A starting agent', () => {
  function starting(counters = { peers: 1, peersAhead: 1 }) {
    const api = apiOf()
    api.store.counters = counters
    const { firstCopy } = api.agent.readiness
    firstCopy.begin(0)
    return { ...api, firstCopy, wait: vi.spyOn(firstCopy, 'wait') }
  }
  const absent = { body: 'default', headers: { 'if-none-match': '*' } }
  const calls = [
    ['GET', '/v1/kv/a', {}, 404, 200],
    ['GET', '/v1/kv', {}, 200, 200],
    ['GET', '/v1/export', {}, 200, 200],
    ['GET', '/v1/kv?watch&since=0', {}, 200, 200],
    ['GET', '/get?key=a', {}, 200, 200],
    ['GET', '/del?key=a', {}, 200, 200],
    ['DELETE', '/v1/kv/a', {}, 404, 200],
    ['PUT', '/v1/kv/a', absent, 200, 412],
    ['PUT', '/v1/kv/a', { body: 'x', headers: { 'if-match': '*' } }, 412, 200],
  ]

  test.each(calls)(
    'delays the request %s %s until it has copied the keys',
    async (method, path, init, _, status) => {
      const { call, firstCopy, store, wait } = starting()
      const asked = call(method, path, init)
      await expect.poll(() => wait.mock.calls.length, { interval: 1 }).toBe(1)
      await store.put('a', Buffer.from('real'))
      store.counters = { peers: 1 }
      firstCopy.update()
      const answer = await asked
      expect([answer.status, answer.headers.get('hearsay-incomplete')]).toEqual([status, null])
      await answer.body?.cancel()
    },
  )

  test.each(calls)(
    'marks the response to %s %s as incomplete if it has reached no member',
    async (method, path, init, status) => {
      const { agent, call, firstCopy } = starting({})
      agent.readiness.isSeeking = true
      firstCopy.update()
      const answer = await call(method, path, init)
      expect([answer.status, answer.headers.get('hearsay-incomplete')]).toEqual([status, 'true'])
      await answer.body?.cancel()
    },
  )

  test.each(calls.slice(5))(
    'answers %s %s with 503 if it is still copying keys after ten seconds',
    async (method, path, init, _, status) => {
      const { call, firstCopy, store } = starting()
      const late = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 10_001)
      onTestFinished(() => late.mockRestore())
      firstCopy.update()
      const refused = await call(method, path, init)
      expect([refused.status, refused.headers.get('retry-after'), store.asked]).toEqual([
        503,
        '1',
        [],
      ])
      expect((await call('PUT', '/v1/kv/a', { body: 'real' })).status).toBe(200)
      store.counters = { peers: 1 }
      expect((await call(method, path, init)).status).toBe(status)
    },
  )

  describe('that is still copying keys after ten seconds', () => {
    async function late(counters = { peers: 1, peersAhead: 1 }) {
      const api = starting(counters)
      await api.store.put('here', Buffer.from('value'))
      const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 10_001)
      onTestFinished(() => now.mockRestore())
      api.firstCopy.update()
      return async (path, headers = {}) => {
        const answer = await api.call('GET', path, { headers })
        await answer.body?.cancel()
        return answer
      }
    }
    const absences = [
      ['/v1/kv/a', {}, 404],
      ['/v1/kv/?key=a', {}, 404],
      ['/v1/kv/a', { 'if-match': '*' }, 412],
      ['/v1/kv/a?watch=false', {}, 404],
      ['/v1/kv/a?watch&since=0', {}, 200],
      ['/get?key=a', {}, 200],
      ['/get?key=a&watch', {}, 200],
      ['/v1/kv?prefix=here', {}, 200],
      ['/v1/kv?watch&since=0', {}, 200],
      ['/v1/kv?watch', { 'last-event-id': '0' }, 200],
    ]

    test.each(absences)('refuses %s %j', async (path, headers) => {
      const { status, headers: answered } = await (await late())(path, headers)
      expect([status, answered.get('retry-after')]).toEqual([503, '1'])
    })

    test.each(absences)('answers %s %j if the client allows it', async (path, headers, status) => {
      const allowed = { ...headers, 'hearsay-allow-incomplete': 'true' }
      expect((await (await late())(path, allowed)).status).toBe(status)
    })

    test.each(absences)('answers %s %j if its store is full', async (path, headers, status) => {
      const get = await late({ peers: 1, peersAhead: 1, full: true })
      expect((await get(path, headers)).status).toBe(status)
    })

    test.each(['/v1/kv/here', '/get?key=here', '/v1/kv/here?watch&since=0', '/v1/kv?watch'])(
      'serves %s',
      async (path) => expect((await (await late())(path)).status).toBe(200),
    )
  })

  test('accepts conditional writes once it has copied the keys, even while a new member is joining', async () => {
    const { call, store } = starting({ peers: 1 })
    store.counters = { peers: 2, peersAhead: 1 }
    expect((await call('PUT', '/v1/kv/a', absent)).status).toBe(200)
  })

  test('serves a read from its stored keys while it is still waiting for a join address to answer', async () => {
    const { agent, call, store } = apiOf()
    await store.put('a', Buffer.from('stored'))
    store.counters = { keys: 1 }
    agent.readiness.isJoining = true
    agent.readiness.firstCopy.begin(0)
    const answer = await call('GET', '/v1/kv/a')
    expect([await answer.text(), answer.headers.get('hearsay-incomplete')]).toEqual([
      'stored',
      'true',
    ])
    expect(agent.readiness.firstCopy.holds('write')).toBe(true)
  })

  test.each([
    ['fail', 'failed'],
    ['leave', 'left'],
  ])(
    'warns as soon as a source %ss, but not of a member whose keys it can still copy',
    (type, state) => {
      const { list, stderr, store } = starting()
      store.evidence = { lost: ['peer0', 'b'] }
      list.tell({ type, member: memberOf('b', { state }), from: 'self' })
      expect(stderr.text.match(/\w+ went away before/g)).toEqual(['b went away before'])
    },
  )

  test('accepts an unconditional write at once', async () => {
    const { call, wait } = starting()
    expect((await call('PUT', '/v1/kv/a', { body: 'x' })).status).toBe(200)
    expect((await call('GET', '/add?key=a&val=x')).status).toBe(200)
    expect(wait).not.toHaveBeenCalled()
  })

  test('is ready while it is alone, but becomes unready while it copies the keys of a member that then joins', () => {
    const { agent, list, store } = starting({})
    expect(agent.readiness.reasons).toEqual([])
    store.counters = { peers: 1, peersAhead: 1 }
    list.tell({ type: 'join', member: memberOf('b') })
    expect(agent.readiness.reasons.map(({ code }) => code)).toEqual(['store-behind'])
  })
})
