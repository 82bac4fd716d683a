import { describe, expect, it } from 'vitest'
import { limits } from '../../src/limits.ts'
import { alive, packetOf } from './messages.ts'
import { soloSettings, wary } from './solo.ts'
import { World } from './world.ts'

/** `me` started at 100, which are seconds. */
const RECENT = 99

const quiet = { ...soloSettings, probeIntervalMs: 0, gossipIntervalMs: 0 }

const invented = (count: number, from = 0, incarnation = RECENT): Uint8Array[] =>
  Array.from({ length: count }, (_, index) =>
    alive(`x${from + index}`, { incarnation, host: `10.9.${index >> 8}.${index & 255}` }),
  )

describe('an unknown member', () => {
  it('is admitted at once if it has just started', () => {
    const { me } = wary()
    me.hear([alive('a', { incarnation: RECENT })])
    expect(me.told()).toEqual(['join a'])
  })

  it.each([
    ['by packet', false],
    ['in an incoming push/pull', true],
  ])(
    'must answer a ping before it is admitted, if it started long ago and we learn of it %s',
    (_way, byStream) => {
      const { world, me } = wary()
      world.node('a', { host: '10.0.0.2', settings: quiet })
      const [there, gone] = [
        { name: 'a', host: '10.0.0.2', incarnation: 1 },
        { name: 'b', host: '10.0.0.3', incarnation: 1 },
      ]
      if (byStream) me.merge([there, gone])
      else me.hear([alive('a', there), alive('b', gone)])
      expect(me.told()).toEqual([])
      world.run(10)
      expect(me.told()).toEqual(['join a'])
      world.run(60_000)
      expect(me.told()).toEqual([])
      expect(me.rejectedFor('unanswered')).toBe(1)
      expect(me.admission.size).toBe(0)
      expect(me.core.registry.size).toBe(2)
    },
  )

  it('must answer a ping before it is admitted, if its incarnation implies a start time in the future', () => {
    const { me } = wary()
    me.hear([alive('a', { incarnation: 200 })])
    expect(me.state('a')).toBe('unknown')
  })

  it('is admitted at once if it is listed in the reply to our own push/pull', () => {
    const world = new World()
    const one = world.node('one', { trusting: true })
    one.hear([alive('a', { incarnation: 1 })])
    const other = world.node('other')
    other.join(one.address)
    world.run(20)
    expect(other.state('a')).toBe('alive')
  })
})

describe('a new member whose process is blocked', () => {
  /** It has finished gossiping about itself, so its acks carry nothing else. */
  function stalled(world: World, name: string, options: object, pauseMs: number): void {
    const node = world.node(name, { ...options, settings: quiet })
    node.core.membership.clear()
    node.pause(pauseMs, { noticed: false })
  }

  it.each([1_800, 5_000, 25_000])(
    'is admitted as soon as it resumes from a pause of %i ms',
    (pauseMs) => {
      const { world, me } = wary()
      stalled(world, 'a', { host: '10.0.0.2' }, pauseMs)
      me.hear([alive('a', { host: '10.0.0.2', incarnation: 1 })])
      world.run(pauseMs - 10)
      expect(me.state('a')).toBe('unknown')
      world.run(30)
      expect(me.told()).toEqual(['join a'])
      world.run(60_000)
      expect(me.rejectedFor('unanswered')).toBe(0)
    },
  )

  it('is admitted within two seconds even if the first pings to it were lost', () => {
    const { world, me } = wary()
    me.hear([alive('a', { host: '10.0.0.2', incarnation: 1 })])
    world.run(3_500)
    world.node('a', { host: '10.0.0.2', settings: quiet })
    world.run(2_000)
    expect(me.state('a')).toBe('alive')
  })

  it('is admitted only once, even if more gossip about it has triggered a second verification ping', () => {
    const { world, me } = wary()
    stalled(world, 'a', { host: '10.0.0.2' }, 1_800)
    for (let heard = 0; heard < 2; heard++) {
      me.hear([alive('a', { host: '10.0.0.2', incarnation: 1 })])
      world.run(1_500)
    }
    expect(me.told()).toEqual(['join a'])
    expect([me.admission.size, me.core.registry.size]).toEqual([0, 2])
  })

  it.each([
    ['that run Go', 1],
    ['that run hearsay', RECENT],
  ])(
    'is admitted even if a hundred other new members %s are blocked at the same time',
    (_, incarnation) => {
      const world = new World()
      const me = world.node('me', { incarnation: 100, settings: quiet })
      const seed = world.node('seed', { host: '10.0.0.2', settings: quiet, trusting: true })
      me.join(seed.address)
      world.run(20)
      // The members that are admitted unchecked have not heard of each other.
      me.core.hooks.choosePartners = ({ candidates }) =>
        candidates.filter(({ record }) => record.name.text === 'seed')
      for (let index = 0; index < 100; index++) {
        stalled(world, `x${index}`, { host: `10.9.0.${index}`, incarnation }, 1_800)
      }
      for (const message of invented(100, 0, incarnation)) {
        seed.hear([message])
        me.hear([message])
      }
      world.run(2_000)
      expect(me.core.members.size).toBe(102)
    },
  )
})

describe('a flood of alive messages about members that do not exist', () => {
  it('causes eight pings per fake member, and leaves no state behind', () => {
    const { world, me } = wary()
    me.hear(invented(10, 0, 1))
    world.run(33_100)
    expect([me.packets.length, me.rejectedFor('unanswered')]).toEqual([80, 10])
    expect(me.core.registry.size).toBe(1)
  })

  it('adds only a few fake members to the table, and those are suspected within seconds', {
    tags: 'slow',
  }, () => {
    const { world, me } = wary()
    for (let packet = 0; packet < 1_000; packet++) {
      me.hearPacket(packetOf(invented(20, packet * 20)))
      world.run(10)
    }
    expect(me.core.members.size).toBeLessThan(20)
    expect(me.admission.size).toBeLessThanOrEqual(limits.candidates + 2)
    expect(me.core.registry.size).toBeLessThanOrEqual(limits.candidates + 20)
    const told = me.told()
    const joined = told.filter((text) => text.startsWith('join'))
    expect(joined.length).toBeLessThan(20)
    expect(told.filter((text) => text.startsWith('suspect'))).toHaveLength(joined.length)
  })

  it('makes us send only a few packets, so it cannot be used to flood a third party', {
    tags: 'slow',
  }, () => {
    const { world, me } = wary()
    const before = me.packets.length
    for (let packet = 0; packet < 1_000; packet++) {
      me.hearPacket(packetOf(invented(20, packet * 20, packet % 2 === 0 ? RECENT : 1)))
      world.run(10)
    }
    // Ten seconds, with twenty thousand names: 32 of each kind are asked at a time, four times a second.
    expect(me.packets.length - before).toBeLessThan(3_000)
  })

  it('does not keep out a real member that announces itself over TCP', () => {
    const { world, me } = wary()
    const there = world.node('a', { host: '10.0.0.2', settings: quiet })
    for (let packet = 0; packet < 500; packet++) me.hearPacket(packetOf(invented(20, packet * 20)))
    me.merge([{ name: 'a', host: there.host, incarnation: there.incarnation() }], {
      host: there.host,
    })
    world.run(10)
    expect(me.state('a')).toBe('alive')
  })
})

describe('many members that start at once', () => {
  it('are admitted from gossip alone, after a sample of them has answered pings', () => {
    const { world, me } = wary()
    const members = invented(800)
    for (let index = 0; index < members.length; index++) {
      const host = `10.9.${index >> 8}.${index & 255}`
      world.node(`x${index}`, { host, incarnation: RECENT, settings: quiet })
    }
    const before = me.packets.length
    for (let round = 0; round < 4; round++) {
      for (let first = 0; first < members.length; first += 20) {
        me.hearPacket(packetOf(members.slice(first, first + 20)))
        world.run(1)
      }
    }
    expect(me.core.members.size).toBe(801)
    expect(me.packets.length - before).toBeLessThan(20)
  })
})
