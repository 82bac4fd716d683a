// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { goRules, ourRules, type Rules } from '../../src/core/rules.ts'
import { alive, type Message, suspect } from './messages.ts'
import { solo } from './solo.ts'
import { World } from './world.ts'
import type { WorldNode } from './world-node.ts'

const INCARNATION = 5
const COUNT = 200
/** 4 x ceil(log10(201 + 1)). */
const LIMIT = 12

const host = (index: number): string => `10.3.0.${index}`
const entry = (index: number) => ({
  name: `member-${index}`,
  host: host(index),
  incarnation: INCARNATION,
})
const all = Array.from({ length: COUNT }, (_, index) => entry(index))
const told = (index: number): Uint8Array =>
  alive(`member-${index}`, { host: host(index), incarnation: INCARNATION })

/** `me`, who has just learned of so many others at once, and whose push/pulls are on. */
function crowd(count: number, rules: Rules = ourRules, pushPullIntervalMs = 30_000) {
  const bench = solo({ rules, settings: { pushPullIntervalMs } })
  bench.me.merge(all.slice(0, count))
  bench.me.sent()
  return bench
}

/** Without the repeat in the first second, which `catch-up.test.ts` covers. */
const exchanges = (me: WorldNode): string[] =>
  me.streams.flatMap(({ at, request }) =>
    request.kind === 'push-pull' && at > 1_000 ? [request.isMembersOnly ? 'members' : 'all'] : [],
  )

/** How often each name is told from now on, by gossip alone. */
function tellings({ me, world }: ReturnType<typeof crowd>, durationMs: number) {
  me.sent()
  world.run(durationMs)
  const counts = new Map<string, number>()
  for (const message of me.said()) {
    const name = nameIn(message)
    if (name !== undefined) counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  return counts
}

const nameIn = (message: Message): string | undefined =>
  message.type === 'alive' ? message.node : undefined

describe('the gossip queue', () => {
  it('is sent to one member per round when it is congested, and to gossipNodes members when it is short', () => {
    const congested = crowd(COUNT)
    congested.world.run(200)
    expect(congested.me.sent()).toHaveLength(1)
    const calm = crowd(20)
    calm.world.run(200)
    expect(calm.me.sent()).toHaveLength(3)
  })

  it('does not hold up user messages while congested, so they still go to gossipNodes members', () => {
    const { me, world } = crowd(COUNT)
    me.engine.broadcast(world.now, Buffer.from('config'), undefined, () => undefined)
    world.run(200)
    const types = me.sent().map(({ messages }) => [...new Set(messages.map(({ type }) => type))])
    expect(types.sort((one, other) => other.length - one.length)).toEqual([
      ['alive', 'user'],
      ['user'],
      ['user'],
    ])
  })

  it('triggers an extra push/pull when it is congested, after waiting 1/12 to 1/4 of the usual push/pull interval', () => {
    const { me, world } = crowd(COUNT)
    world.run(2_500)
    expect(exchanges(me)).toEqual([])
    world.run(5_200)
    expect(exchanges(me)).toHaveLength(1)
  })

  it('triggers the extra push/pull even if the congestion ends before the push/pull is due', () => {
    const { me, world } = crowd(COUNT)
    world.run(200)
    me.core.membership.clear()
    world.run(7_500)
    expect(exchanges(me)).toHaveLength(1)
    world.run(20_000)
    expect(exchanges(me)).toHaveLength(1)
  })

  it('omits user state from the extra push/pull that its congestion triggers, and does not delay the regular push/pull', () => {
    const { me, world } = crowd(COUNT)
    world.run(200)
    me.core.membership.clear()
    world.run(29_000)
    expect(exchanges(me)).toEqual(['members'])
    world.run(1_000)
    expect(exchanges(me)).toEqual(['members', 'all'])
  })

  it('does not queue gossip about members that a push/pull introduces during congestion, unless periodic push/pulls are off', () => {
    const { me } = crowd(COUNT)
    const queued = me.core.membership.length
    expect(queued).toBeLessThan(COUNT * 0.7)
    expect(me.present()).toHaveLength(COUNT + 1)
    me.hear([told(COUNT)])
    expect(me.core.membership.length).toBe(queued + 1)
    expect(crowd(COUNT, ourRules, 0).me.core.membership.length).toBe(COUNT)
  })

  it('still accepts a refutation from a push/pull while congested', () => {
    const bench = crowd(COUNT)
    bench.me.hear([suspect('member-197', INCARNATION, 'x')])
    bench.me.merge([{ ...entry(197), incarnation: INCARNATION + 1 }])
    expect(tellings(bench, 60_000).has('member-197')).toBe(true)
  })

  it.each([
    ['a short queue', 20, ourRules],
    ["Go's rules", COUNT, goRules],
  ])('triggers no extra push/pull in the case of %s', (_, count, rules) => {
    const { me, world } = crowd(count, rules)
    world.run(20_000)
    expect(exchanges(me)).toEqual([])
  })
})

describe('receiving an alive message that is already in our gossip queue', () => {
  it('counts as one of our own transmissions of that message while the queue is congested', () => {
    const bench = crowd(COUNT, ourRules, 0)
    for (let time = 0; time < LIMIT / 2; time++) bench.me.hear([told(197)])
    const counts = tellings(bench, 60_000)
    expect(counts.get('member-197')).toBeUndefined()
    expect(counts.get('member-198')).toBeGreaterThan(0)
  })

  it('does not reduce how often we transmit that message if the queue is short', () => {
    const bench = crowd(20)
    for (let time = 0; time < LIMIT; time++) bench.me.hear([told(7)])
    const counts = tellings(bench, 60_000)
    expect(counts.get('member-7')).toBe(8)
    expect(counts.get('member-8')).toBe(8)
  })

  it("uses up a quarter of that message's retransmit limit if the received copy arrives in a push/pull", () => {
    const bench = crowd(COUNT, ourRules, 0)
    bench.me.merge([entry(197)])
    expect(tellings(bench, 60_000).has('member-197')).toBe(true)
    const other = crowd(COUNT, ourRules, 0)
    other.me.merge([entry(197)])
    other.me.merge([entry(197)])
    expect(tellings(other, 60_000).has('member-197')).toBe(false)
  })

  it('has no effect if the received copy has an older incarnation, or if the queued message is a suspicion instead', () => {
    const bench = crowd(COUNT, ourRules, 0)
    bench.me.hear([suspect('member-8', INCARNATION, 'x')])
    for (let time = 0; time < 2 * LIMIT; time++) {
      bench.me.hear([alive('member-7', { host: host(7), incarnation: INCARNATION - 1 }), told(8)])
    }
    bench.world.run(60_000)
    const said = bench.me.said()
    expect(said.some((message) => nameIn(message) === 'member-7')).toBe(true)
    expect(said.some(({ type }) => type === 'suspect')).toBe(true)
  })
})

describe('150 members that join the same seed at once', () => {
  it('all know each other within four seconds', () => {
    const world = new World(3)
    const nodes = Array.from({ length: 150 }, (_, index) => world.node(`m${index}`))
    for (const node of nodes.slice(1)) node.join(nodes[0].address)
    const took = world.runUntil(
      () => nodes.every((node) => node.present().length === nodes.length),
      4_000,
      500,
    )
    expect(took).toBeGreaterThan(0)
  })
})
