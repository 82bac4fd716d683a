import { describe, expect, it } from 'vitest'
import { goRules } from '../../src/core/rules.ts'
import { limits } from '../../src/limits.ts'
import { alive, dead, suspect } from './messages.ts'
import { LONGEST_MS, SHORTEST_MS, solo } from './solo.ts'
import type { WorldNode } from './world-node.ts'

/** `me` and so many others, all alive with incarnation 5. */
function among(count: number): ReturnType<typeof solo> {
  const result = solo()
  for (const name of others(count)) result.me.hear([alive(name, { incarnation: 5 })])
  result.me.told()
  result.me.queued()
  result.me.core.membership.clear()
  return result
}

const others = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => String.fromCharCode(97 + index))

/** Virtual time from now until it is told that `a` failed. */
function timeToFailure({ world, me }: ReturnType<typeof solo>): number {
  return world.runUntil(() => me.state('a') === 'dead', 2 * LONGEST_MS, 1_000)
}

describe('a suspect message about another member', () => {
  it("marks the member as suspect, emits a suspect event, and is gossiped with the accuser's name", () => {
    const { me } = among(3)
    me.hear([suspect('a', 5, 'b')])
    expect(me.state('a')).toBe('suspect')
    expect(me.told()).toEqual(['suspect a by b'])
    expect(me.queued()).toEqual([{ type: 'suspect', node: 'a', incarnation: 5, from: 'b' }])
  })

  it("updates the member's incarnation if the message has a newer one", () => {
    const { me } = among(3)
    me.hear([suspect('a', 9, 'b')])
    expect(me.incarnation('a')).toBe(9)
  })

  it.each([
    ['a member that is not known', suspect('z', 5, 'b')],
    ['an older incarnation', suspect('a', 4, 'b')],
  ])('is ignored if it is about %s', (_what, message) => {
    const { me } = among(3)
    me.hear([message])
    expect(me.told()).toEqual([])
    expect(me.queued()).toEqual([])
    expect(me.state('a')).toBe('alive')
  })

  it.each([
    ['dead', dead('a', 5, 'b')],
    ['left', dead('a', 5, 'a')],
  ])("is ignored if the member's state is %s", (state, message) => {
    const { me } = among(3)
    me.hear([message])
    me.told()
    me.hear([suspect('a', 7, 'c')])
    expect(me.state('a')).toBe(state)
    expect(me.incarnation('a')).toBe(5)
    expect(me.told()).toEqual([])
  })

  it("is rejected if the accuser's name exceeds the size limit", () => {
    const { me } = among(3)
    me.hear([suspect('a', 5, 'n'.repeat(limits.nameBytes + 1))])
    expect(me.rejectedFor('bad-member')).toBe(1)
    expect(me.state('a')).toBe('alive')
    me.hear([suspect('a', 5, 'n'.repeat(limits.nameBytes))])
    expect(me.state('a')).toBe('suspect')
  })
})

describe('the timeout of a suspicion', () => {
  it('is the maximum without a confirmation', () => {
    const bench = among(4)
    bench.me.hear([suspect('a', 5, 'b')])
    expect(timeToFailure(bench)).toBe(LONGEST_MS)
    expect(bench.me.told()).toEqual(['suspect a by b', 'fail a by me'])
    expect(bench.me.core.counters.degradedTimeouts).toBe(1)
  })

  it('is the minimum with all expected confirmations', () => {
    const bench = among(4)
    bench.me.hear([suspect('a', 5, 'b'), suspect('a', 5, 'c'), suspect('a', 5, 'd')])
    expect(timeToFailure(bench)).toBe(SHORTEST_MS)
    expect(bench.me.core.counters.degradedTimeouts).toBe(0)
  })

  it('is between the minimum and the maximum after one of two expected confirmations, and still counts from the start of the suspicion', () => {
    const bench = among(4)
    bench.me.hear([suspect('a', 5, 'b')])
    bench.world.run(100_000)
    bench.me.hear([suspect('a', 5, 'c')])
    const whole = Math.floor(LONGEST_MS - (Math.log(2) / Math.log(3)) * (LONGEST_MS - SHORTEST_MS))
    expect(timeToFailure(bench)).toBe(Math.ceil((whole - 100_000) / 1_000) * 1_000)
  })

  it('expires at once if a confirmation shortens it to less than the elapsed time', () => {
    const bench = among(4)
    bench.me.hear([suspect('a', 5, 'b'), suspect('a', 5, 'c')])
    bench.world.run(SHORTEST_MS + 5_000)
    bench.me.hear([suspect('a', 5, 'd')])
    bench.world.run(0)
    expect(bench.me.state('a')).toBe('dead')
  })

  it('is the minimum from the start if too few members exist to confirm', () => {
    const bench = among(2)
    bench.me.hear([suspect('a', 5, 'b')])
    expect(timeToFailure(bench)).toBe(SHORTEST_MS)
  })

  it('is calculated for three expected confirmations if suspicionMultiplier is 5 (the multiplier minus two)', () => {
    const bench = solo({ settings: { suspicionMultiplier: 5 } })
    for (const name of others(6)) bench.me.hear([alive(name, { incarnation: 5 })])
    bench.me.hear([suspect('a', 5, 'b')])
    expect(bench.me.core.suspicions.get(bench.me.slot('a'))?.expected).toBe(3)
  })

  it("is calculated for two expected confirmations even if suspicionMultiplier is 1, so that one member's suspicion is not enough", () => {
    const bench = solo({ settings: { suspicionMultiplier: 1 } })
    for (const name of others(6)) bench.me.hear([alive(name, { incarnation: 5 })])
    bench.me.hear([suspect('a', 5, 'b')])
    expect(bench.me.core.suspicions.get(bench.me.slot('a'))?.expected).toBe(2)
    expect(timeToFailure(bench)).toBe(6 * 60_000)
  })

  it("is the minimum from the start if suspicionMultiplier is 1 and Go's rules apply", () => {
    const bench = solo({ rules: goRules, settings: { suspicionMultiplier: 1 } })
    for (const name of others(6)) bench.me.hear([alive(name, { incarnation: 5 })])
    bench.me.hear([suspect('a', 5, 'b')])
    expect(bench.me.core.suspicions.get(bench.me.slot('a'))?.expected).toBe(0)
    expect(timeToFailure(bench)).toBe(60_000)
  })

  it('grows with the number of members', () => {
    const bench = among(20)
    bench.me.hear([suspect('a', 5, 'b'), suspect('a', 5, 'c'), suspect('a', 5, 'd')])
    // log10(21), cut to three decimals
    expect(timeToFailure(bench)).toBe(Math.ceil(SHORTEST_MS * 1.322) + 720)
  })

  it.each([
    ['left', (name: string) => dead(name, 5, name)],
    ['failed', (name: string) => dead(name, 5, 'b')],
  ])(
    'is the minimum from the start if the members that could confirm it have just %s',
    (_how, gone) => {
      const bench = among(20)
      for (const name of others(20).slice(2)) bench.me.hear([gone(name)])
      bench.me.hear([suspect('a', 5, 'b')])
      expect(timeToFailure(bench)).toBe(SHORTEST_MS)
    },
  )

  it("is the maximum under Go's rules even if the members that could confirm it have left", () => {
    const bench = solo({ rules: goRules })
    for (const name of others(4)) bench.me.hear([alive(name, { incarnation: 5 })])
    for (const name of ['c', 'd']) bench.me.hear([dead(name, 5, name)])
    bench.me.hear([suspect('a', 5, 'b')])
    expect(timeToFailure(bench)).toBe(LONGEST_MS)
  })
})

describe('a confirmation of a suspicion', () => {
  const confirmed = (me: WorldNode): number =>
    me.core.suspicions.get(me.slot('a'))?.confirmations ?? -1

  it('is forwarded by gossip, and emits no event', () => {
    const { me } = among(4)
    me.hear([suspect('a', 5, 'b')])
    me.told()
    me.hear([suspect('a', 5, 'c')])
    expect(me.queued()).toEqual([{ type: 'suspect', node: 'a', incarnation: 5, from: 'c' }])
    expect(me.told()).toEqual([])
    expect(confirmed(me)).toBe(1)
  })

  it('is neither counted nor gossiped if its sender has already accused the member', () => {
    const { me } = among(5)
    me.hear([suspect('a', 5, 'b'), suspect('a', 5, 'c')])
    me.core.membership.clear()
    me.hear([suspect('a', 5, 'b'), suspect('a', 5, 'c')])
    expect(confirmed(me)).toBe(1)
    expect(me.queued()).toEqual([])
  })

  it('is not counted if the expected number of confirmations has already been reached', () => {
    const { me } = among(6)
    me.hear(['b', 'c', 'd', 'e'].map((from) => suspect('a', 5, from)))
    expect(confirmed(me)).toBe(2)
    expect(me.queued()).toMatchObject([{ from: 'd' }])
  })

  it('can come from the local member if another member raised the suspicion first', () => {
    const { me } = among(4)
    me.hear([suspect('a', 5, 'b'), suspect('a', 5, 'me')])
    expect(confirmed(me)).toBe(1)
  })

  it('starts a new suspicion if its incarnation is newer, since the old one was refuted', () => {
    const bench = among(4)
    bench.me.hear([suspect('a', 5, 'b'), suspect('a', 5, 'c')])
    bench.world.run(10_000)
    bench.me.told()
    bench.me.hear([suspect('a', 6, 'd')])
    expect(confirmed(bench.me)).toBe(0)
    expect(bench.me.incarnation('a')).toBe(6)
    expect(bench.me.told()).toEqual([])
    expect(timeToFailure(bench)).toBe(LONGEST_MS)
  })

  it('has no effect once an alive message has ended the suspicion', () => {
    const bench = among(4)
    bench.me.hear([suspect('a', 5, 'b'), alive('a', { incarnation: 6 })])
    bench.me.told()
    bench.me.hear([suspect('a', 5, 'c')])
    expect(bench.me.state('a')).toBe('alive')
    expect(bench.me.told()).toEqual([])
  })
})
