import { describe, expect, it } from 'vitest'
import { limits } from '../../src/limits.ts'
import { alive, dead } from './messages.ts'
import { solo } from './solo.ts'
import type { NodeOptions } from './world-node.ts'

const INTERVAL = 30_000

/** `me` alone with `a`, tried again every 30 s, at 29,999 ms first. */
function bench(options: NodeOptions = {}) {
  const result = solo({
    ...options,
    settings: { reconnectIntervalMs: INTERVAL, ...options.settings },
  })
  result.me.hear([alive('a', { host: '10.0.0.11' })])
  return result
}

const attempts = ({ me }: ReturnType<typeof bench>): string[] =>
  me.streams.map(({ at, request }) => {
    const target = request.kind === 'reconnect' ? ` ${request.to.host}` : ''
    return `${Math.round(at / INTERVAL)} ${request.kind}${target}`
  })

describe('a failed member', () => {
  it('is retried at its last address, with a delay that grows to at most 8 reconnect intervals', () => {
    const result = bench()
    result.me.hear([dead('a', 1, 'b')])
    result.world.run(40 * INTERVAL)
    expect(attempts(result)).toEqual(
      [1, 2, 5, 12, 20, 28, 36].map((round) => `${round} reconnect 10.0.0.11`),
    )
  })

  it('is still retried after the table has forgotten it', () => {
    const result = bench({
      settings: { probeIntervalMs: 1_000, gossipToTheDeadMs: 1_000 },
      decisions: { stagger: (below) => below - 1 },
    })
    result.me.hear([dead('a', 1, 'b')])
    result.world.run(INTERVAL)
    expect(result.me.state('a')).toBe('unknown')
    expect(attempts(result)).toEqual(['1 reconnect 10.0.0.11'])
  })

  it('is no longer retried after reconnectTimeoutMs', () => {
    const result = bench({ settings: { reconnectTimeoutMs: 4 * INTERVAL } })
    result.me.hear([dead('a', 1, 'b')])
    result.world.run(40 * INTERVAL)
    expect(attempts(result)).toHaveLength(2)
    expect(result.me.core.sync.failedCount).toBe(0)
  })

  it('is not retried once it is back, and neither is a member that left', () => {
    const result = bench()
    result.me.hear([alive('b'), dead('b', 1, 'b'), dead('a', 1, 'b')])
    result.me.hear([alive('a', { host: '10.0.0.11', incarnation: 2 })])
    expect(result.me.core.sync.failedCount).toBe(0)
    result.world.run(10 * INTERVAL)
    expect(attempts(result)).toEqual([])
  })

  it('is not retried if reconnecting is off', () => {
    const result = bench({ settings: { reconnectIntervalMs: 0 } })
    result.me.hear([dead('a', 1, 'b')])
    result.world.run(10 * INTERVAL)
    expect(attempts(result)).toEqual([])
    expect(result.me.core.sync.failedCount).toBe(0)
  })

  it('does not make push/pulls with live members less frequent, no matter how many members have failed', () => {
    const result = bench({ settings: { pushPullIntervalMs: INTERVAL } })
    const failed = Array.from({ length: 20 }, (_, index) => `m${index}`)
    result.me.hear(failed.flatMap((name) => [alive(name), dead(name, 1, 'b')]))
    result.world.run(20 * INTERVAL)
    const asked = result.me.streams.map(({ request }) =>
      request.kind === 'push-pull' ? request.record.name.text : request.kind,
    )
    expect(asked.filter((name) => name === 'a').length).toBeGreaterThanOrEqual(20)
    expect(asked.filter((name) => name === 'reconnect')).toHaveLength(20)
  })

  it('starts with a fresh backoff if it fails again', () => {
    const result = bench()
    result.me.hear([dead('a', 1, 'b')])
    result.world.run(12 * INTERVAL)
    result.me.hear([alive('a', { host: '10.0.0.11', incarnation: 2 }), dead('a', 2, 'b')])
    result.world.run(2 * INTERVAL)
    expect(attempts(result).slice(-2)).toEqual(['13 reconnect 10.0.0.11', '14 reconnect 10.0.0.11'])
  })

  it("is retried about once per interval by the cluster as a whole, whatever the cluster's size", () => {
    let tried = 0
    const rounds = 400
    const result = bench({
      settings: { reconnectTimeoutMs: rounds * INTERVAL, reconnectIntervalMs: INTERVAL },
    })
    for (let index = 0; index < 20; index++) result.me.hear([alive(`m${index}`)])
    result.me.hear([dead('a', 1, 'b')])
    result.world.run(rounds * INTERVAL)
    tried = result.me.streams.length
    // 1 in 20 intervals is 20; the backing off only spaces them out.
    expect(tried).toBeGreaterThan(8)
    expect(tried).toBeLessThan(35)
  })

  it('is removed from the retry list if the list overflows and it is the oldest entry', () => {
    const result = bench()
    const count = limits.reconnectTargets + 10
    for (let index = 0; index < count; index++) {
      result.me.hear([alive(`m${index}`, { port: 1_000 + index }), dead(`m${index}`, 1, 'b')])
    }
    expect(result.me.core.sync.failedCount).toBe(limits.reconnectTargets)
    result.world.run(60 * INTERVAL)
    const ports = result.me.streams.map(({ request }) =>
      request.kind === 'reconnect' ? request.to.port : 0,
    )
    expect(ports.length).toBeGreaterThan(20)
    expect(Math.min(...ports)).toBeGreaterThanOrEqual(1_010)
  })
})

describe('the roll call after a failed member has answered', () => {
  type Bench = ReturnType<typeof bench>
  const HEARSAY = 200_000_000
  const NAMES = ['b', 'c', 'd']

  function fail({ me }: Bench, names: string[], incarnation = 1): void {
    for (const name of names) me.hear([alive(name, { incarnation }), dead(name, incarnation, 'x')])
  }

  /** The Go members `a` and `NAMES` have failed. */
  function outage(): Bench {
    const result = bench({ decisions: { 'reconnect-target': () => 0 } })
    fail(result, ['a', ...NAMES])
    return result
  }

  function comeBack({ me }: Bench, name: string): void {
    me.hear([alive(name, { incarnation: 2, ...(name === 'a' && { host: '10.0.0.11' }) })])
  }

  function fetchBack(result: Bench, name: string): void {
    result.me.core.now = result.world.now
    result.me.core.sync.joinSent()
    comeBack(result, name)
  }

  /** Runs for 15 s, and returns after how many ms each attempt was made. */
  function delays({ me, world }: Bench): number[] {
    const since = world.now
    me.streams.length = 0
    world.run(15_000)
    return me.streams.map(({ at }) => at - since)
  }

  it('tries each of the other Go members once, after gossip has had 5 s', () => {
    const result = outage()
    fetchBack(result, 'a')
    expect(delays(result)).toEqual([5_500, 6_000, 6_500])
  })

  it('skips the members that gossip brings back meanwhile, and is not delayed by them', () => {
    const result = outage()
    fetchBack(result, 'a')
    result.world.after(2_000, () => comeBack(result, 'b'))
    expect(delays(result)).toEqual([5_500, 6_000])
  })

  it.each([
    ['while it waits', 1_000, [5_500, 6_000]],
    ['during its last attempt', 6_600, [5_500, 6_000, 6_500]],
  ])('is not started again by a member that answers %s', (_, atMs, expected) => {
    const result = outage()
    fetchBack(result, 'a')
    result.world.after(atMs, () => fetchBack(result, 'd'))
    expect(delays(result)).toEqual(expected)
  })

  it('is held again if another member answers later', () => {
    const result = outage()
    fetchBack(result, 'a')
    result.world.run(17_000)
    fetchBack(result, 'b')
    expect(delays(result).slice(0, 2)).toEqual([5_500, 6_000])
  })

  it('skips hearsay members, which reconnect by themselves', () => {
    const result = outage()
    fail(result, ['e', 'f'], HEARSAY)
    fetchBack(result, 'a')
    expect(delays(result)).toHaveLength(NAMES.length)
  })

  it('sets no timer if no Go member is missing', () => {
    const result = bench()
    fail(result, ['a'])
    fetchBack(result, 'a')
    expect([...result.me.timers.keys()].filter(({ kind }) => kind === 'sync')).toHaveLength(1)
  })

  it.each([
    ['before', NAMES, ['a']],
    ['after', ['a'], NAMES],
  ])('skips the members that failed long %s the one that answered', (_, first, second) => {
    const result = bench()
    fail(result, first)
    result.world.run(11 * INTERVAL)
    fail(result, second)
    fetchBack(result, 'a')
    expect(delays(result)).toEqual([])
  })

  it('slows down in proportion to the live hearsay members, which may hold roll calls too', () => {
    const result = outage()
    result.me.hear(['e', 'f', 'g'].map((name) => alive(name, { incarnation: HEARSAY })))
    result.me.hear([alive('go'), dead('g', HEARSAY, 'g')])
    fetchBack(result, 'a')
    expect(delays(result)).toEqual([6_500, 8_000, 9_500])
  })

  it('is not held if the member did not return just after a join of ours', () => {
    const result = outage()
    result.me.core.sync.joinSent()
    result.world.run(11_000)
    comeBack(result, 'a')
    expect(delays(result)).toEqual([])
  })

  it('sends nothing once we are leaving', () => {
    const result = outage()
    fetchBack(result, 'a')
    result.me.engine.leave(result.world.now, () => undefined)
    expect(delays(result)).toEqual([])
  })
})

describe('the join addresses', () => {
  it('are retried while we are alone', () => {
    const result = solo({ settings: { reconnectIntervalMs: INTERVAL } })
    result.me.join('10.0.0.50:7946')
    result.world.run(3 * INTERVAL)
    expect(attempts(result)).toEqual(['1 rejoin', '2 rejoin', '3 rejoin'])
  })

  it('are retried while any member is listed as failed', () => {
    const result = bench()
    result.me.join('10.0.0.50:7946')
    result.me.hear([dead('a', 1, 'b')])
    result.world.run(INTERVAL)
    expect(attempts(result)).toEqual(['1 rejoin', '1 reconnect 10.0.0.11'])
  })

  it('are retried about once per interval by the cluster as a whole if no member has failed', () => {
    const result = bench()
    for (let index = 0; index < 19; index++) result.me.hear([alive(`m${index}`)])
    result.me.join('10.0.0.50:7946')
    result.world.run(200 * INTERVAL)
    expect(attempts(result).length).toBeGreaterThan(4)
    expect(attempts(result).length).toBeLessThan(20)
  })

  it('are not retried if there are none, or if we are leaving', () => {
    const alone = solo({ settings: { reconnectIntervalMs: INTERVAL } })
    alone.world.run(5 * INTERVAL)
    expect(attempts(alone)).toEqual([])
    const leaving = bench()
    leaving.me.join('10.0.0.50:7946')
    leaving.me.hear([dead('a', 1, 'b')])
    leaving.me.engine.leave(0, () => undefined)
    leaving.world.run(5 * INTERVAL)
    expect(attempts(leaving)).toEqual([])
  })
})
