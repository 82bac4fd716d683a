import { describe, expect, it } from 'vitest'
import type { CoreEvent } from '../../src/core/effects.ts'
import { DEAD, LEFT } from '../../src/core/table/state.ts'
import { limits } from '../../src/limits.ts'
import { bytesFromText } from '../../src/wire/text.ts'
import { alive, dead, messagesIn, packetOf, suspect } from './messages.ts'
import { bench } from './probe-bench.ts'
import { LONGEST_MS, SHORTEST_MS, solo } from './solo.ts'
import { World } from './world.ts'
import type { WorldNode } from './world-node.ts'

describe('a stale alive message about a dead member', () => {
  it('does not bring back a forgotten member, because its address does not answer a ping', () => {
    const world = new World(1)
    const nodes = world.cluster(['a', 'b', 'c', 'd', 'e'])
    const stale = alive('e', { host: nodes[4].host, incarnation: nodes[4].incarnation() })
    nodes[4].crash()
    world.runUntil(() => nodes[0].state('e') === 'unknown', 120_000)
    for (const node of world.live) node.told()
    nodes[0].hear([stale])
    expect(nodes[0].state('e')).toBe('unknown')
    world.run(60_000)
    expect(world.agrees()).toBe(true)
    const news = world.live.flatMap((node) => node.told())
    expect(news.filter((text) => /^(join|alive|suspect|fail) e/.test(text))).toEqual([])
    expect(nodes[0].rejectedFor('unanswered')).toBe(1)
  })

  it('does not revive a member that is still listed as dead', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5 }), dead('a', 5, 'b')])
    me.hear([alive('a', { incarnation: 5 }), alive('a', { incarnation: 4 })])
    me.merge([{ name: 'a', incarnation: 5 }])
    expect(me.state('a')).toBe('dead')
  })
})

describe('two names that differ only in invalid UTF-8 bytes', () => {
  const one = Buffer.from([0x61, 0xff])
  const other = Buffer.from([0x61, 0xfe])

  it('are two members, and each is gossiped with its own bytes', () => {
    const { me } = solo()
    me.hear([alive(one), alive(other, { host: '10.0.0.8' })])
    expect(me.core.members.size).toBe(3)
    expect(me.rejections.size).toBe(0)
    const names = me.queued().map((message) => ('node' in message ? message.node : ''))
    expect(names.map((name) => Buffer.from(bytesFromText(name)).toString('hex')).sort()).toEqual([
      '61fe',
      '61ff',
    ])
  })

  it('are suspected independently', () => {
    const { me } = solo()
    me.hear([alive(one), alive(other, { host: '10.0.0.8' })])
    me.hear([suspect('a\udcff', 1, 'b')])
    expect([me.state('a\udcff'), me.state('a\udcfe')]).toEqual(['suspect', 'alive'])
  })

  it('stay distinct in a push/pull', () => {
    const { me } = solo()
    const { me: peer } = solo({ host: '10.0.0.77' })
    me.hear([alive(one), alive(other, { host: '10.0.0.8' })])
    const state = me.engine.beginState(false, new Uint8Array(0)).whole()
    expect(peer.mergeBytes(state, '10.0.0.1').failure).toBeUndefined()
    expect([peer.state('a\udcff'), peer.state('a\udcfe')]).toEqual(['alive', 'alive'])
  })

  it('do not collide with a name that has the replacement character', () => {
    const { me } = solo()
    me.hear([alive(one), alive('a\ufffd', { host: '10.0.0.8' })])
    expect(me.core.members.size).toBe(3)
  })
})

describe('an old leave message', () => {
  it('does not prevent the member from rejoining at another address', () => {
    const world = new World(2)
    const nodes = world.cluster(['a', 'b', 'c'])
    nodes[2].engine.leave(world.now, () => undefined)
    world.run(1_000)
    nodes[2].crash()
    const again = world.node('c', { host: '10.99.0.1' })
    again.join(nodes[0].address)
    world.runUntil(() => world.agrees(), 5_000)
  })

  it('does not remove the member if it arrives after the member has restarted', () => {
    const { me } = solo()
    me.hear([alive('a', { incarnation: 5 }), dead('a', 5, 'a')])
    me.hear([alive('a', { host: '10.0.0.3', incarnation: 200 })])
    me.hear([dead('a', 5, 'a')])
    me.merge([{ name: 'a', state: LEFT, incarnation: 5 }])
    expect(me.state('a')).toBe('alive')
  })
})

describe('membership events', () => {
  it('are emitted after the table has changed, so a listener reads the new state', () => {
    const { me } = solo()
    const seen: string[] = []
    const emit = me.emit.bind(me)
    me.emit = (event: CoreEvent): void => {
      if ('member' in event) {
        const name = event.member.record.name.text
        seen.push(`${event.type} ${me.state(name)} ${me.incarnation(name)}`)
      }
      emit(event)
    }
    me.hear([alive('a', { incarnation: 5 }), suspect('a', 5, 'b')])
    me.hear([alive('a', { incarnation: 6, meta: 'new' }), dead('a', 7, 'b')])
    me.hear([alive('a', { incarnation: 8 }), dead('a', 8, 'a')])
    expect(seen).toEqual([
      'join alive 5',
      'suspect suspect 5',
      'alive alive 6',
      'update alive 6',
      'fail dead 7',
      'join alive 8',
      'leave left 8',
    ])
  })

  it("include a forget event, which still carries the forgotten member's record", () => {
    const { me, advance } = bench({ names: ['a', 'b'], settings: { gossipToTheDeadMs: 1_000 } })
    me.hear([dead('a', 5, 'x')])
    advance(10_000)
    expect(me.told()).toContain('forget a')
  })
})

describe('the maximum name length', () => {
  const long = 'n'.repeat(limits.nameBytes)

  it('is short enough that every message with a name of that length fits into a packet', () => {
    const world = new World(3)
    const one = world.node(`${long.slice(1)}1`, { recording: true, meta: 'm'.repeat(512) })
    const other = world.node(`${long.slice(1)}2`, { recording: true, meta: 'm'.repeat(512) })
    other.join(one.address)
    world.run(10_000)
    other.pause(60_000)
    world.run(120_000)
    world.runUntil(() => world.agrees(), 60_000)
    for (const { bytes } of one.packets) expect(bytes.length).toBeLessThanOrEqual(1_400)
    expect(one.core.membership.shed).toBe(0)
    expect(one.core.counters.sendFailures).toBe(0)
    const types = new Set(one.packets.flatMap(({ bytes }) => messagesIn(bytes).map((m) => m.type)))
    expect([...types].sort()).toEqual(['ack', 'alive', 'dead', 'ping', 'suspect'])
  })

  it('is enforced for members that arrive by gossip or by push/pull', () => {
    const { me } = solo()
    me.hear([alive(`${long}n`)])
    me.merge([{ name: `${long}n` }])
    expect(me.rejectedFor('bad-member')).toBe(2)
  })
})

describe('the suspicion timer of a forgotten member', () => {
  const forget = (me: WorldNode, name: string): void => {
    const slot = me.slot(name)
    me.core.members.forget(
      (each) => each === slot,
      () => undefined,
    )
  }

  it('does not affect the member that reuses its slot', () => {
    const { me, world } = solo()
    me.hear([alive('a', { incarnation: 5 }), suspect('a', 5, 'x'), dead('a', 5, 'x')])
    const slot = me.slot('a')
    forget(me, 'a')
    me.hear([alive('b', { incarnation: 5 })])
    expect(me.slot('b')).toBe(slot)
    world.run(2 * LONGEST_MS)
    expect(me.state('b')).toBe('alive')
  })

  it('does not shorten a new suspicion in the same slot', () => {
    const { me, world } = solo()
    me.hear([alive('a', { incarnation: 5 }), suspect('a', 5, 'x'), dead('a', 5, 'x')])
    forget(me, 'a')
    world.run(100_000)
    me.hear([alive('a', { incarnation: 5 }), suspect('a', 5, 'x')])
    world.run(SHORTEST_MS - 1)
    expect(me.state('a')).toBe('suspect')
    world.run(1)
    expect(me.state('a')).toBe('dead')
  })

  it('is cleaned up, so that timers do not pile up however often a member is suspected', {
    tags: 'slow',
  }, () => {
    const { me, world } = solo()
    for (const name of ['a', 'b', 'c', 'd']) me.hear([alive(name, { incarnation: 5 })])
    for (let time = 0; time < 400; time++) {
      const incarnation = 5 + time
      me.hear(['b', 'c', 'd'].map((from) => suspect('a', incarnation, from)))
      me.hear([alive('a', { incarnation: incarnation + 1 })])
      world.run(10_000)
    }
    const timers = [...me.timers.keys()].filter(({ kind }) => kind === 'suspicion')
    // Those of one suspicion in each shortest time, as long as the longest time is not over.
    expect(timers.length).toBeLessThanOrEqual(3 * (LONGEST_MS / SHORTEST_MS))
    expect(me.core.suspicionTimers.size).toBe(1)
  })
})

describe('when forgetting dead members shrinks the table', () => {
  it('a running suspicion keeps its timeout', () => {
    const { me, world } = solo()
    for (let index = 0; index < 99; index++) me.hear([alive(`m${index}`)])
    me.hear(['m1', 'm2', 'm3'].map((from) => suspect('m0', 1, from)))
    for (let index = 10; index < 99; index++) me.hear([dead(`m${index}`, 1, 'm1')])
    me.core.members.forget(
      (slot) => me.core.members.state(slot) === DEAD,
      () => undefined,
    )
    expect(me.core.members.size).toBe(11)
    // 4 x log10(100)
    world.run(2 * SHORTEST_MS - 1)
    expect(me.state('m0')).toBe('suspect')
    world.run(1)
    expect(me.state('m0')).toBe('dead')
  })

  it('a broadcast finishes if it has already reached the new, lower retransmit limit', () => {
    const { me, world } = solo()
    for (let index = 0; index < 99; index++) me.hear([alive(`m${index}`)])
    me.core.membership.clear()
    let outcome = ''
    me.engine.broadcast(world.now, Buffer.from('x'), undefined, (each) => {
      outcome = each
    })
    world.run(400)
    expect(outcome).toBe('')
    me.core.members.forget(
      (slot) => slot > 3,
      () => undefined,
    )
    world.run(200)
    expect(outcome).toBe('sent')
  })
})

describe('duplicated or reordered packets', () => {
  it('lead to the same state as packets in order', () => {
    const messages = [
      alive('a', { incarnation: 5 }),
      suspect('a', 5, 'b'),
      alive('a', { incarnation: 6, meta: 'new' }),
      suspect('a', 6, 'c'),
      alive('a', { incarnation: 7, meta: 'newer' }),
    ]
    for (let shift = 0; shift < messages.length; shift++) {
      const { me } = solo()
      const order = [...messages.slice(shift), ...messages.slice(0, shift), ...messages]
      for (const message of order) me.hearPacket(packetOf([message]))
      expect([me.state('a'), me.incarnation('a')]).toEqual(['alive', 7])
    }
  })
})
