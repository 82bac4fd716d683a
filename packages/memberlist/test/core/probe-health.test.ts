import { describe, expect, it } from 'vitest'
import { ack, alive, dead, nack } from './messages.ts'
import { at, bench, pingOf, pingsIn } from './probe-bench.ts'

describe('the local health score', () => {
  /** Health after a failed probe of `a` in which so many nacks came. */
  function after(nacks: number, from = ['b', 'c', 'd']): number {
    const { me, advance } = bench()
    advance(1_000)
    const { sequence } = pingOf(me)
    advance(1_900)
    for (const name of from.slice(0, nacks)) me.hear([nack(sequence)], at(name))
    advance(2_000)
    expect(me.state('a')).toBe('suspect')
    return me.health
  }

  it.each([
    [0, 3],
    [1, 2],
    [2, 1],
    [3, 0],
  ])(
    'reflects missing nacks: if a failed probe gets %d of 3 expected nacks, the score worsens by %d',
    (nacks, worse) => {
      expect(after(nacks)).toBe(worse)
    },
  )

  it('does not improve when a failed probe gets more nacks than it requested', () => {
    expect(after(5, ['b', 'b', 'c', 'd', 'd'])).toBe(0)
  })

  it('worsens by one after a failed probe if no member could be asked for a nack', () => {
    const { me, advance } = bench({ names: ['a'] })
    advance(2_000)
    expect(me.health).toBe(1)
  })

  it('improves by one with each successful probe', () => {
    const { me, advance } = bench()
    me.core.changeHealth(2)
    advance(1_000)
    me.hear([ack(pingOf(me).sequence)], at('a'))
    expect(me.health).toBe(1)
  })

  it('stays between 0 and 7', () => {
    const { me, advance } = bench()
    advance(200_000)
    expect(me.health).toBe(7)
    expect(Math.max(...me.events.map(({ event }) => ('score' in event ? event.score : 0)))).toBe(7)
  })

  it('lengthens a probe to (score + 1) intervals, but does not lengthen the wait for the direct ack', () => {
    const { me, advance } = bench()
    me.core.changeHealth(2)
    advance(1_500)
    expect(me.core.counters.degradedProbes).toBe(1)
    expect(me.streams[0].request).toMatchObject({ timeoutMs: 2_500 })
    advance(3_999)
    expect(me.state('a')).toBe('alive')
    advance(4_000)
    expect(me.state('a')).toBe('suspect')
  })
})

describe('a tick of the probe timer that occurs while a probe is still running', () => {
  it('starts one more probe as soon as the running one ends, however many ticks were missed', () => {
    const { me, advance } = bench()
    me.core.changeHealth(2)
    advance(3_900)
    expect(pingsIn(me.said()).map(({ node }) => node)).toEqual(['a'])
    advance(4_000)
    expect(pingsIn(me.said()).map(({ node }) => node)).toEqual(['b'])
    advance(4_400)
    expect(pingsIn(me.said())).toEqual([])
  })

  it('still starts the next probe if an ack ends the running probe early', () => {
    const { me, advance } = bench()
    me.core.changeHealth(2)
    advance(1_000)
    const { sequence } = pingOf(me)
    advance(2_500)
    me.sent()
    me.hear([ack(sequence)], at('a'))
    advance(2_500)
    expect(pingsIn(me.said()).map(({ node }) => node)).toEqual(['b'])
    advance(3_000)
    expect(pingsIn(me.said())).toEqual([])
  })
})

describe("the member table's cleanup of dead members", () => {
  const forgetful = (): ReturnType<typeof bench> =>
    bench({ names: ['a', 'b'], settings: { gossipToTheDeadMs: 3_000 } })

  it('removes a member at the end of a probe round if it has been dead for gossipToTheDeadMs', () => {
    const { me, advance } = forgetful()
    me.hear([dead('a', 5, 'b')])
    advance(3_000)
    expect(me.state('a')).toBe('dead')
    advance(4_000)
    expect(me.state('a')).toBe('unknown')
    expect(me.told().at(-1)).toBe('forget a')
    expect(me.core.registry.size).toBe(2)
  })

  it('keeps a member that has only just died', () => {
    const { me, advance } = forgetful()
    advance(2_500)
    me.hear([dead('a', 5, 'b')])
    advance(5_000)
    expect(me.state('a')).toBe('dead')
  })

  it('never removes our own entry, even after we have left', () => {
    const { me, world, advance } = forgetful()
    me.engine.leave(world.now, () => undefined)
    advance(60_000)
    expect(me.state('me')).toBe('left')
    expect(me.core.selfRecord.name.text).toBe('me')
  })

  it('does not let a running probe of a removed member raise a suspicion against the new member in the same slot', () => {
    const { me, world, advance } = forgetful()
    advance(1_000)
    expect(pingOf(me).node).toBe('a')
    me.core.members.forget(
      (slot) => slot === me.slot('a'),
      () => undefined,
    )
    me.hear([alive('z', { host: '10.0.0.77', incarnation: 5 })])
    advance(1_500)
    const { request } = me.streams[0]
    if (request.kind !== 'ping') throw new Error('it is no ping')
    expect(request.probe).toHaveProperty('slot', me.slot('z'))
    advance(2_000)
    expect(me.state('z')).toBe('alive')
    expect(world.now).toBe(2_000)
  })
})
