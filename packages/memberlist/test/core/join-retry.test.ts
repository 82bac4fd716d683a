import { describe, expect, it } from 'vitest'
import { Span } from '../../src/wire/span.ts'
import { alive, dead } from './messages.ts'
import { solo } from './solo.ts'
import type { NodeOptions } from './world-node.ts'

/** `me`, which ends each attempt at once; every draw is the middle one unless the test says otherwise. */
function joining(options: NodeOptions = {}) {
  const { world, me } = solo({
    decisions: { stagger: (below) => Math.floor(below / 2) },
    ...options,
  })
  const tries: number[] = []
  const open = me.openStream.bind(me)
  me.openStream = (request) => {
    open(request)
    if (request.kind !== 'rejoin') return
    tries.push(world.now)
    world.time.after(0, () => me.engine.joinTried(world.now))
  }
  me.engine.remember(['10.0.0.50:7946'])
  me.engine.joinTried(world.now)
  return { world, me, tries }
}

describe('a join that finds no other member', () => {
  it('is retried after 1, 2 and 4 s, and then every 5 s', () => {
    const { world, tries } = joining()
    world.run(20_000)
    expect(tries).toEqual([1_000, 3_000, 7_000, 12_000, 17_000])
  })

  it('is retried with ±50% jitter, so that members do not all retry together', () => {
    const soonest = joining({ decisions: { stagger: () => 0 } })
    soonest.world.run(3_500)
    expect(soonest.tries).toEqual([500, 1_500, 3_500])
    const latest = joining({ decisions: { stagger: (below) => below - 1 } })
    latest.world.run(4_498)
    expect(latest.tries).toEqual([1_499, 4_498])
  })

  it('is retried at least once per reconnect interval', () => {
    const { world, tries } = joining({ settings: { reconnectIntervalMs: 2_000 } })
    world.run(9_000)
    expect(tries).toEqual([1_000, 3_000, 5_000, 7_000, 9_000])
  })

  it('is not retried once another member is known, or once we are leaving', () => {
    const found = joining()
    found.world.run(1_500)
    found.me.hear([alive('a')])
    found.world.run(60_000)
    expect(found.tries).toEqual([1_000])
    const leaving = joining()
    leaving.me.engine.leave(0, () => undefined)
    leaving.world.run(60_000)
    expect(leaving.tries).toEqual([])
  })

  it('is retried at short intervals again once the last other member is gone', () => {
    const { world, me, tries } = joining()
    world.run(10_000)
    me.hear([alive('a')])
    world.run(10_000)
    me.hear([dead('a', 1, 'b')])
    tries.length = 0
    me.engine.joinTried(world.now)
    world.run(1_000)
    expect(tries).toHaveLength(1)
  })

  it('schedules only one retry when several join attempts fail', () => {
    const { world, me, tries } = joining()
    me.engine.joinTried(world.now)
    me.engine.joinTried(world.now)
    world.run(4_000)
    expect(tries).toEqual([4_000])
  })
})

it.each([
  ['has ended', false, 1],
  ['still waits for a slow seed', true, 0],
])(
  'when an unsuccessful join %s (stalled: %s), a ping from an unknown member triggers %i new join attempts',
  (_, isStalled, joins) => {
    const { world, me } = solo({ settings: { reconnectIntervalMs: 30_000 } })
    const name = new Span()
    name.set(Buffer.from('other'), 0, 5)
    me.engine.joinTried(world.now, isStalled)
    me.core.sync.pingedBy({ host: '10.0.0.9', port: 7946 }, name)
    expect(me.streams.filter(({ request }) => request.kind === 'reconnect')).toHaveLength(joins)
  },
)
