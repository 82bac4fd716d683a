import { describe, expect, it } from 'vitest'
import type { BroadcastOutcome } from '../../src/core/gossip/queue.ts'
import { Keyring } from '../../src/wire/keyring.ts'
import {
  ack,
  addressOf,
  alive,
  dead,
  packetFrom,
  packetOf,
  ping,
  plain,
  suspect,
  user,
  VERSIONS,
} from './messages.ts'
import { solo } from './solo.ts'
import { World } from './world.ts'

const peer = { host: '10.0.0.9', port: 7_946 }

describe('starting the engine', () => {
  it('adds the local member as alive with its first incarnation, and gossips it', () => {
    const world = new World()
    const me = world.node('me', { meta: 'blue', incarnation: 7 })
    expect(me.present()).toEqual(['me'])
    expect(me.incarnation()).toBe(7)
    expect(me.queued()).toEqual([
      {
        type: 'alive',
        node: 'me',
        incarnation: 7,
        host: me.host,
        port: 7_946,
        meta: 'blue',
        versions: [...VERSIONS],
      },
    ])
  })

  it('announces the configured protocol and delegate versions', () => {
    const { me } = solo({
      settings: {
        protocolVersion: 4,
        delegateProtocolMin: 1,
        delegateProtocolVersion: 2,
        delegateProtocolMax: 3,
      },
    })
    expect([...me.core.selfRecord.versions]).toEqual([1, 5, 4, 1, 3, 2])
  })

  it('delays each periodic task by a random part of its interval', () => {
    const drawn: number[] = []
    const world = new World()
    world.node('me', {
      decisions: {
        stagger: (below) => {
          drawn.push(below)
          return 0
        },
      },
    })
    expect(drawn.sort((one, other) => one - other)).toEqual([200, 1_000, 30_000, 30_000])
  })

  it('sets no timer for a task that is turned off', () => {
    const world = new World()
    const { timers } = world.node('me', {
      settings: {
        gossipIntervalMs: 0,
        probeIntervalMs: 0,
        pushPullIntervalMs: 0,
        reconnectIntervalMs: 0,
      },
    })
    expect(timers.size).toBe(0)
  })
})

describe('stopping the engine', () => {
  it('releases all member names from the shared registry, and reports unsent broadcasts as dropped', () => {
    const { me, world } = solo()
    for (const name of ['a', 'b']) me.hear([alive(name), suspect(name, 1, 'x')])
    const outcomes: BroadcastOutcome[] = []
    me.engine.broadcast(0, Buffer.from('m'), undefined, (outcome) => outcomes.push(outcome))
    me.crash()
    expect(world.registry.size).toBe(0)
    expect(outcomes).toEqual(['shed'])
  })

  it('keeps the member names that other engines in the same process still use', () => {
    const world = new World()
    const [one, other] = world.cluster(['one', 'other'])
    one.crash()
    expect(world.registry.size).toBe(2)
    expect(other.present()).toEqual(['one', 'other'])
    other.crash()
    expect(world.registry.size).toBe(0)
  })
})

describe('leaving', () => {
  const leaving = () => {
    const result = solo()
    for (const name of ['a', 'b', 'c']) result.me.hear([alive(name)])
    result.me.core.membership.clear()
    result.me.told()
    const outcomes: BroadcastOutcome[] = []
    result.me.engine.leave(result.world.now, (outcome) => outcomes.push(outcome))
    return { ...result, outcomes }
  }

  it('gossips a dead message about us, with us as the sender', () => {
    const { me } = leaving()
    expect(me.queued()).toEqual([{ type: 'dead', node: 'me', incarnation: 100, from: 'me' }])
    expect(me.state('me')).toBe('left')
    expect(me.told()).toEqual(['leave me'])
  })

  it('completes once the leave message has been sent as often as the retransmit limit requires', () => {
    const { me, world, outcomes } = leaving()
    expect(me.sent(), 'the direct packets, which do not count').toHaveLength(3)
    world.run(200)
    expect(outcomes).toEqual([])
    world.run(400)
    expect(outcomes).toEqual(['sent'])
    expect(me.said().filter(({ type }) => type === 'dead')).toHaveLength(4)
  })

  it('is not undone by any later message about us', () => {
    const { me } = leaving()
    me.hear([suspect('me', 100, 'a'), dead('me', 100, 'a'), dead('me', 200, 'a')])
    me.hear([alive('me', { host: '10.0.0.1', incarnation: 500 })])
    me.merge([{ name: 'me', host: '10.0.0.1', incarnation: 500 }])
    expect(me.state('me')).toBe('left')
    expect(me.incarnation()).toBe(100)
    expect(me.core.counters.refutations).toBe(0)
  })

  it('is not undone by an alive message that the application accepts afterwards', () => {
    const { me, world } = solo({ hooks: { judgeAlive: () => 'later' } })
    me.hear([alive('me', { host: '10.0.0.1', incarnation: 500 })])
    const { latest } = me.core.selfRecord.name
    if (latest === undefined) throw new Error('nothing was judged')
    me.engine.leave(world.now, () => undefined)
    me.engine.aliveJudged(world.now, latest, 500, packetFrom('10.0.0.1'), true)
    expect(me.state('me')).toBe('left')
    expect(me.queued()).toMatchObject([{ type: 'dead' }])
  })

  it('causes a leave event, and no fail event, on all other members', () => {
    const world = new World(3)
    const nodes = world.cluster(['a', 'b', 'c', 'd', 'e'])
    nodes[0].engine.leave(world.now, () => undefined)
    world.run(2_000)
    for (const node of nodes.slice(1)) expect(node.state('a')).toBe('left')
    nodes[0].crash()
    world.run(60_000)
    for (const node of nodes.slice(1)) {
      const texts = node.events.map(({ text }) => text)
      expect(texts.filter((text) => text.endsWith(' a'))).toEqual(['join a', 'leave a', 'forget a'])
    }
  })

  it('lets probing and gossip continue until the engine stops', () => {
    const { me, world } = solo({
      settings: { probeIntervalMs: 1_000 },
      decisions: { stagger: (below) => below - 1 },
    })
    me.hear([alive('a')])
    me.engine.leave(world.now, () => undefined)
    world.run(60_000)
    expect(me.core.counters.probes).toBeGreaterThan(2)
    me.sent()
    me.hear([alive('b'), ping(7, 'me')])
    expect(me.said()[0]).toMatchObject({ type: 'ack', sequence: 7 })
    expect(me.state('b')).toBe('alive')
  })
})

describe('updating the local member', () => {
  it('gossips new metadata with the next incarnation, and emits an update event', () => {
    const { me, world } = solo({ meta: 'old' })
    me.hear([alive('a')])
    me.told()
    me.core.membership.clear()
    me.engine.updateMeta(world.now, Buffer.from('new'))
    expect(me.incarnation()).toBe(101)
    expect(me.told()).toEqual(['update me'])
    expect(me.queued()).toMatchObject([
      { type: 'alive', node: 'me', incarnation: 101, meta: 'new' },
    ])
  })

  it('gossips a new address with the next incarnation, and emits an update event', () => {
    const { me, world } = solo({ meta: 'kept' })
    me.engine.move(world.now, addressOf('10.0.0.9'), '10.0.0.9')
    expect(me.told()).toEqual(['update me'])
    expect(me.queued()).toMatchObject([
      { type: 'alive', node: 'me', incarnation: 101, host: '10.0.0.9', meta: 'kept' },
    ])
  })

  it('replaces an earlier update that is still queued', () => {
    const { me } = solo()
    me.engine.updateMeta(0, Buffer.from('1'))
    me.engine.updateMeta(0, Buffer.from('2'))
    expect(me.queued()).toMatchObject([{ incarnation: 102, meta: '2' }])
  })

  it('puts the new metadata into later refutations', () => {
    const { me } = solo({ meta: 'old' })
    me.engine.updateMeta(0, Buffer.from('new'))
    me.hear([suspect('me', 101, 'a')])
    expect(me.queued()).toMatchObject([{ incarnation: 102, meta: 'new' }])
  })

  it('reaches every member of the cluster', () => {
    const world = new World(4)
    const nodes = world.cluster(['a', 'b', 'c', 'd', 'e', 'f'])
    nodes[2].engine.updateMeta(world.now, Buffer.from('new'))
    world.run(3_000)
    for (const node of nodes) {
      const record = node.core.members.record(node.slot('c'))
      expect(Buffer.from(record.metaBytes).toString()).toBe('new')
      if (node !== nodes[2]) expect(node.told()).toContain('update c')
    }
  })
})

describe('a user message', () => {
  it('reaches several members directly when it is broadcast', () => {
    const world = new World(5)
    const nodes = world.cluster(Array.from({ length: 12 }, (_, index) => `n${index}`))
    for (const node of nodes) node.told()
    nodes[0].engine.broadcast(world.now, Buffer.from('hello'), undefined, () => undefined)
    // The core tells it; passing it on is for the application, as in Go.
    world.run(3_000)
    const heard = nodes
      .slice(1)
      .filter((node) => node.told().some((text) => text.includes('hello')))
    expect(heard.length).toBeGreaterThanOrEqual(4)
  })

  it('is emitted with its source address when it arrives, even if it is empty', () => {
    const { me } = solo()
    me.hear([user('hello'), user('')], '10.0.0.8', 99)
    expect(me.told()).toEqual(['message hello from 10.0.0.8:99', 'message  from 10.0.0.8:99'])
    expect(me.core.counters.userMessages).toBe(2)
  })

  it("is copied, so that the packet's buffer can be reused", () => {
    const { me } = solo()
    const packet = Buffer.from(packetOf([user('hello'), alive('web-1')]))
    me.hearPacket(packet)
    packet.fill(0)
    const [{ event }] = me.events
    if (event.type !== 'message') throw new Error('it is no message')
    expect(Buffer.from(event.bytes).toString()).toBe('hello')
    expect(me.present()).toEqual(['me', 'web-1'])
  })

  it('is sent in a packet of its own when addressed to one member, with a checksum if that member supports one', () => {
    const { me, world } = solo()
    me.hear([alive('a'), alive('old', { versions: [1, 4, 2, 0, 0, 0] })])
    const send = (name: string): boolean =>
      me.engine.sendUserMessage(world.now, Buffer.from('x'), {
        ...peer,
        protocolMax: me.engine.member(Buffer.from(name))?.record.protocolMax ?? 0,
      })
    expect([send('a'), send('old'), send('nobody')]).toEqual([true, true, true])
    expect(me.packets.map(({ bytes }) => bytes[0])).toEqual([12, 8, 8])
    expect(me.said()).toEqual(new Array(3).fill({ type: 'user', text: 'x' }))
  })

  it('is not sent if it is too large for a packet', () => {
    const { me } = solo()
    const size = (bytes: number): boolean =>
      me.engine.sendUserMessage(0, new Uint8Array(bytes), peer)
    expect([size(1_394), size(1_395)]).toEqual([true, false])
    expect(me.packets.map(({ bytes }) => bytes.length)).toEqual([1_395])
  })

  it('is reported as failed if its packet cannot be sent', () => {
    const { me } = solo()
    me.unreachable.add('10.0.0.9')
    expect(me.engine.sendUserMessage(0, Buffer.from('x'), peer)).toBe(false)
    expect(me.core.counters.sendFailures).toBe(1)
  })
})

describe('encryption and labels', () => {
  it('let members with the same key and label form a cluster, and reject all other senders', () => {
    const world = new World(6)
    const security = { keyring: new Keyring([new Uint8Array(16)]), label: Buffer.from('blue') }
    const nodes = world.cluster(['a', 'b', 'c'], { security })
    for (const node of nodes) node.rejections.clear()
    nodes[0].hearPacket(packetOf([alive('x')], plain()))
    nodes[0].hearPacket(packetOf([alive('x')], plain({ label: security.label })))
    const other = new Keyring([new Uint8Array(16).fill(1)])
    nodes[0].hearPacket(packetOf([alive('x')], plain({ ...security, keyring: other })))
    nodes[0].hearPacket(packetOf([alive('x')], plain({ ...security, label: Buffer.from('red') })))
    expect(Object.fromEntries(nodes[0].rejections)).toEqual({
      'label-missing': 1,
      plaintext: 1,
      undecryptable: 1,
      'label-mismatch': 1,
    })
    expect(world.agrees(nodes)).toBe(true)
  })

  it('use the current keyring for each packet, so an added key takes effect at once', () => {
    const keyring = new Keyring([new Uint8Array(16)])
    const { me } = solo({ security: { keyring } })
    const later = new Keyring([new Uint8Array(16).fill(1)])
    const packet = packetOf([alive('a')], plain({ keyring: later }))
    me.hearPacket(packet)
    expect(me.state('a')).toBe('unknown')
    keyring.add(new Uint8Array(16).fill(1))
    me.hearPacket(packet)
    expect(me.state('a')).toBe('alive')
  })
})

describe('the messages in one packet', () => {
  it('are handled separately, so an invalid one does not affect the others', () => {
    const { me } = solo()
    me.hear([alive('a'), Uint8Array.of(4, 0xc3), Uint8Array.of(99), alive('b'), ack(1)])
    expect(me.present()).toEqual(['a', 'b', 'me'])
    expect(Object.fromEntries(me.rejections)).toEqual({
      malformed: 1,
      'unknown-type': 1,
      'unexpected-ack': 1,
    })
  })

  it('are rejected if their type is valid only on streams', () => {
    const { me } = solo()
    me.hear([6, 10, 13, 244].map((type) => Uint8Array.of(type, 0x80)))
    expect(me.rejectedFor('unknown-type')).toBe(4)
  })
})
