import { describe, expect, it } from 'vitest'
import { goRules } from '../../src/core/rules.ts'
import { alive, dead, ping, suspect } from './messages.ts'
import { solo } from './solo.ts'
import { World } from './world.ts'
import type { NodeOptions, WorldNode } from './world-node.ts'

const AWAY = '10.0.1.1'

/** A member that has heard this about its peer "away", and has no gossip left. */
function having(accusation: Uint8Array | undefined, options: NodeOptions = {}) {
  const { me, world } = solo(options)
  me.hear([alive('away', { host: AWAY, incarnation: 7 }), alive('other')])
  if (accusation !== undefined) me.hear([accusation])
  me.core.membership.clear()
  me.sent()
  return { me, world }
}

const pingFromAway = ping(1, 'me', { sourceNode: 'away' })
const accusations = (node: WorldNode) =>
  node.said().filter(({ type }) => type === 'dead' || type === 'suspect')

describe('a member that shows a sign of life', () => {
  it.each([
    ['suspect', suspect('away', 7, 'other')],
    ['dead', dead('away', 7, 'other')],
  ])('gets the %s message about itself after a ping', (type, accusation) => {
    const { me } = having(accusation)
    me.hear([pingFromAway], AWAY)
    expect(accusations(me)).toMatchObject([{ type, node: 'away', incarnation: 7, from: 'me' }])
  })

  it('gets the dead message about itself after it has accused us', () => {
    const { me } = having(dead('away', 7, 'other'))
    me.hear([suspect('me', 100, 'away')], AWAY)
    expect(accusations(me)).toMatchObject([{ type: 'dead', node: 'away' }])
  })

  it.each([
    ['a reminder for as long as a failed member gets gossip', 30_000, 1],
    ['no reminder after that, which would take it past the veto of a merge', 30_001, 0],
  ])('gets %s', (_, failedForMs, count) => {
    const { me, world } = having(dead('away', 7, 'other'))
    world.run(failedForMs)
    me.sent()
    me.hear([pingFromAway], AWAY)
    expect(accusations(me)).toHaveLength(count)
  })

  it('gets the reminder at its known address, wherever the packet came from', () => {
    const { me } = having(dead('away', 7, 'other'))
    me.hear([suspect('me', 100, 'away')], '10.9.9.9')
    expect(me.sent().map(({ to }) => to)).toEqual([`${AWAY}:7946`])
  })

  it('gets at most one reminder in each probe timeout', () => {
    const { me, world } = having(dead('away', 7, 'other'))
    for (let step = 0; step < 100; step++) {
      me.hear([pingFromAway], AWAY)
      world.run(10)
    }
    expect(accusations(me)).toHaveLength(2)
  })

  it.each<[string, Uint8Array | undefined, NodeOptions]>([
    ['if it is alive', undefined, {}],
    ['if it has left', dead('away', 7, 'away'), {}],
    ["under Go's rules", suspect('away', 7, 'other'), { rules: goRules }],
  ])('gets no reminder %s', (_, accusation, options) => {
    const { me } = having(accusation, options)
    me.hear([pingFromAway], AWAY)
    expect(accusations(me)).toEqual([])
  })

  it('gets no reminder for gossip that names it as the accuser of a third member', () => {
    const { me } = having(dead('away', 7, 'other'))
    me.hear([suspect('other', 1, 'away')])
    expect(me.sent()).toEqual([])
  })
})

describe('two members that have declared each other failed', () => {
  it('both list each other again after one ping', () => {
    const world = new World(1)
    const [one, other] = world.cluster(['one', 'other'])
    world.partition([one], [other])
    world.run(15_000)
    world.heal()
    other.hear([ping(1, 'other', { sourceNode: 'one' })], one.host)
    world.run(500)
    expect(world.agrees()).toBe(true)
  })
})
