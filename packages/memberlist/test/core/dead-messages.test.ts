import { describe, expect, it } from 'vitest'
import { goRules } from '../../src/core/rules.ts'
import { ack, alive, dead, suspect } from './messages.ts'
import { at, pingOf, pingsIn } from './probe-bench.ts'
import { LONGEST_MS, solo } from './solo.ts'
import { World } from './world.ts'
import type { NodeOptions, WorldNode } from './world-node.ts'

/** Four pings, half a probe time-out apart. */
const CHECK_MS = 1_000

const aliveAt = (name: string, incarnation: number): Uint8Array =>
  alive(name, { host: at(name), incarnation })

/** `me` knows a, b and c, has heard these messages, and then hears b declare a dead. */
function verdictAfter(messages: readonly Uint8Array[], options: NodeOptions = {}, laterMs = 0) {
  const scene = solo(options)
  const { me, world } = scene
  me.hear(['a', 'b', 'c'].map((name) => aliveAt(name, 5)))
  me.hear(messages)
  world.run(laterMs)
  me.core.membership.clear()
  me.told()
  me.said()
  me.hear([dead('a', 5, 'b')])
  return scene
}

describe.each([
  ['is suspected', [suspect('b', 5, 'c')]],
  ['has failed', [dead('b', 5, 'c')]],
  ['has refuted a suspicion', [suspect('b', 5, 'c'), aliveAt('b', 6)]],
  ['has refuted a dead message', [dead('b', 5, 'c'), aliveAt('b', 6)]],
  ['has refuted an accusation that we never received', [aliveAt('b', 6)]],
])('a dead message whose accuser %s', (_what, messages) => {
  it('is neither applied nor gossiped if the accused member answers our ping', () => {
    const { me, world } = verdictAfter(messages)
    me.hear([ack(pingOf(me).sequence)], at('a'))
    world.run(10 * CHECK_MS)
    expect(me.state('a')).toBe('alive')
    expect(me.told()).toEqual([])
    expect(me.said().filter(({ type }) => type === 'dead')).toEqual([])
  })

  it('is applied and attributed to that accuser if the accused member does not answer our ping', () => {
    const { me, world } = verdictAfter(messages)
    world.run(CHECK_MS - 1)
    expect(me.told()).toEqual([])
    world.run(1)
    expect(me.told()).toEqual(['fail a by b'])
  })
})

it('a dead message is verified with a ping if its accuser has failed and been forgotten', () => {
  const world = new World()
  const [a, b, c] = world.cluster(['a', 'b', 'c'])
  world.partition([b], [a, c])
  world.runUntil(() => c.state('b') === 'unknown', 120_000)
  c.told()
  c.hear([dead('a', a.incarnation(), 'b')])
  world.run(2 * CHECK_MS)
  expect(c.told().filter((text) => text.startsWith('fail'))).toEqual([])
})

describe('a dead message that we are verifying by pinging the accused member', () => {
  const doubted = [suspect('b', 5, 'c')]

  it('is forwarded to that member only once, however many copies arrive', () => {
    const { me } = verdictAfter(doubted)
    me.hear([dead('a', 5, 'b'), dead('a', 5, 'b')])
    expect(me.said()).toMatchObject([
      { type: 'suspect', node: 'a', incarnation: 5 },
      { type: 'ping', node: 'a' },
    ])
  })

  it('is dropped if a refutation arrives, even without an ack', () => {
    const { me, world } = verdictAfter(doubted)
    me.hear([aliveAt('a', 6)])
    world.run(CHECK_MS)
    expect(me.state('a')).toBe('alive')
  })

  it('leads to a final failure at the same time as it would without verification, even if the member becomes suspected during the ping', () => {
    const finalAt = ({ events }: WorldNode): number[] =>
      events.flatMap(({ at, event }) =>
        event.type === 'fail' && event.from === 'b' ? [at + event.provisionalMs] : [],
      )
    const unchecked = finalAt(verdictAfter([aliveAt('b', 5)]).me)
    const { me, world } = verdictAfter(doubted)
    me.hear([suspect('a', 5, 'me')])
    world.run(CHECK_MS)
    expect(unchecked).toHaveLength(1)
    expect(finalAt(me)).toEqual(unchecked)
  })

  it('is dropped if the member has moved to another address meanwhile', () => {
    const { me, world } = solo()
    me.hear(['a', 'b', 'c'].map((name) => aliveAt(name, 5)))
    me.hear(doubted)
    me.said()
    me.hear([alive('a', { host: at('z'), incarnation: 1 })])
    const ping = me.sent().find(({ to }) => to.startsWith(`${at('z')}:`))?.messages ?? []
    me.hear([ack(pingsIn(ping)[0].sequence)], at('z'))
    world.run(CHECK_MS / 2)
    me.told()
    me.hear([dead('a', 5, 'b')])
    world.run(CHECK_MS)
    expect(me.told()).toEqual(['update a'])
  })

  it('does not delay a dead message from a different accuser', () => {
    const { me, world } = verdictAfter(doubted)
    me.hear([dead('a', 5, 'c')])
    expect(me.told()).toEqual(['fail a by c'])
    world.run(CHECK_MS)
    expect(me.told()).toEqual([])
  })

  it("does not delay the member's own leave message", () => {
    const { me } = verdictAfter(doubted)
    me.hear([dead('b', 5, 'b'), dead('a', 5, 'a')])
    expect(me.told()).toEqual(['leave b', 'leave a'])
  })
})

describe('a dead message', () => {
  it.each([
    ['has only changed its metadata', [alive('b', { host: at('b'), incarnation: 6, meta: 'new' })]],
    ['has left', [dead('b', 5, 'b')]],
    ['has left and joined again', [dead('b', 5, 'b'), aliveAt('b', 6)]],
  ])('is applied without a verifying ping if its accuser %s', (_what, messages) => {
    expect(verdictAfter(messages).me.told()).toEqual(['fail a by b'])
  })

  it('is applied without a verifying ping if its accuser recovered longer ago than the maximum suspicion timeout', () => {
    expect(verdictAfter([aliveAt('b', 6)], {}, LONGEST_MS).me.told()).toEqual([])
    expect(verdictAfter([aliveAt('b', 6)], {}, LONGEST_MS + 1).me.told()).toEqual(['fail a by b'])
  })

  it("is applied without a verifying ping under Go's rules", () => {
    const { me } = verdictAfter([suspect('b', 5, 'c')], { rules: goRules })
    expect(me.told()).toEqual(['fail a by b'])
  })
})

describe('when a partitioned cluster of five members heals,', () => {
  const failuresWithin = (side: readonly WorldNode[]): string[] =>
    side
      .flatMap((node) => node.told())
      .filter((text) => side.some(({ name }) => text.startsWith(`fail ${name} `)))

  function heal(seed: number, cutOff: number, durationMs: number): string[] {
    const world = new World(seed)
    const nodes = world.cluster(['a', 'b', 'c', 'd', 'e'])
    world.run(5_000 + 137 * seed)
    const majority = nodes.slice(cutOff)
    world.partition(nodes.slice(0, cutOff), majority)
    world.run(durationMs)
    world.heal()
    world.runUntil(() => world.agrees(nodes), 60_000, 200)
    world.run(30_000)
    return failuresWithin(majority)
  }

  // Each ends about when the suspicions of the smaller side do. After 45 s, it is forgotten too.
  it.each([
    [2, 12_000],
    [1, 26_000],
    [1, 45_000],
  ])(
    'no member on the majority side is declared dead (%i members cut off for %i ms)',
    { tags: 'slow' },
    (cutOff, durationMs) => {
      const seeds = Array.from({ length: 60 }, (_, index) => index + 1)
      expect(seeds.flatMap((seed) => heal(seed, cutOff, durationMs))).toEqual([])
    },
  )
})
