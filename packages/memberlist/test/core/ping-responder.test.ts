import { describe, expect, it } from 'vitest'
import { limits } from '../../src/limits.ts'
import { Keyring } from '../../src/wire/keyring.ts'
import { ack, alive, indirectPing, nack, ping, user } from './messages.ts'
import { solo } from './solo.ts'
import type { NodeOptions, WorldNode } from './world-node.ts'

const A = '10.0.0.11'
const B = '10.0.0.12'
const STRANGER = '10.0.0.66'

/** `me`, who knows `a` and `b`, and has a long message of the application to pass on. */
function knowing(options: NodeOptions = {}, { gossip = true } = {}) {
  const result = solo({ ...options, settings: { gossipIntervalMs: 0, ...options.settings } })
  const { me, world } = result
  me.hear([alive('a', { host: A }), alive('b', { host: B })])
  me.core.membership.clear()
  me.told()
  if (gossip) {
    const payload = Buffer.from('g'.repeat(500))
    me.engine.broadcast(world.now, payload, undefined, () => undefined)
  }
  return result
}

/** What was sent, as `type sequence to address`, with a + where gossip was on top. */
function answers(me: WorldNode): string[] {
  return me.sent().map(({ to, messages: [first, ...more] }) => {
    const sequence = 'sequence' in first ? first.sequence : ''
    return `${first.type} ${sequence} to ${to}${more.length > 0 ? ' +' : ''}`
  })
}

describe('a ping', () => {
  it('gets an ack at its source address, with the same sequence number and with piggybacked gossip', () => {
    const { me } = knowing()
    me.hear([ping(7, 'me')], STRANGER, 1_234)
    expect(answers(me)).toEqual([`ack 7 to ${STRANGER}:1234 +`])
  })

  it('is answered by any member if it names no target', () => {
    const { me } = knowing()
    me.hear([ping(7, '')], STRANGER)
    expect(answers(me)).toHaveLength(1)
  })

  it("is counted but not answered if it is addressed to another member's name", () => {
    const { me } = knowing()
    me.hear([ping(7, 'you')], STRANGER)
    expect(answers(me)).toEqual([])
    expect(me.rejectedFor('wrong-name')).toBe(1)
  })

  it("is answered with the application's ack payload", () => {
    const { me } = knowing({ hooks: { ackPayload: () => Buffer.from('here') } })
    me.hear([ping(7, 'me')], A)
    expect(me.said()[0]).toEqual({ type: 'ack', sequence: 7, payload: 'here' })
  })

  it("is answered at the reply address that it specifies, if that is the sender's known address", () => {
    const { me } = knowing()
    me.hear([ping(7, 'me', { sourceHost: A, sourcePort: 7_946, sourceNode: 'a' })], STRANGER, 55)
    expect(answers(me)).toEqual([`ack 7 to ${A}:7946 +`])
  })

  it('is answered at the reply address that it specifies, if that is also its source address', () => {
    const { me } = knowing()
    const source = { sourceHost: STRANGER, sourcePort: 7_946, sourceNode: 'new' }
    me.hear([ping(7, 'me', source)], STRANGER)
    expect(answers(me)).toEqual([`ack 7 to ${STRANGER}:7946 +`])
  })

  it.each([
    ['only the address', { sourceHost: A }],
    ['only the port', { sourcePort: 7_946 }],
    ['only the name', { sourceNode: 'a' }],
  ])('is answered at its source address if its sender fields contain %s', (_what, source) => {
    const { me } = knowing()
    me.hear([ping(7, 'me', source)], STRANGER, 55)
    expect(answers(me)).toEqual([`ack 7 to ${STRANGER}:55 +`])
  })
})

describe('a ping whose reply address is neither its source address nor the address of a known member', () => {
  const forged = { sourceHost: '10.9.9.9', sourcePort: 53 }

  it.each([
    ['an unnamed sender', { ...forged }],
    ['a member at another host', { ...forged, sourceNode: 'a' }],
    ['a member at another port', { sourceHost: A, sourcePort: 53, sourceNode: 'a' }],
    ['a name that is not known', { ...forged, sourceNode: 'z' }],
  ])('gets an ack without piggybacked gossip if it claims to come from %s', (_what, source) => {
    const { me } = knowing()
    me.hear([ping(7, 'me', source)], STRANGER)
    const host = source.sourceHost
    expect(answers(me)).toEqual([`ack 7 to ${host}:53`])
  })

  it('never gets a reply that is larger than the ping', () => {
    const { me } = knowing({ hooks: { ackPayload: () => new Uint8Array(300) } })
    const question = ping(7, 'me', forged)
    me.hear([question], STRANGER)
    const [{ bytes }] = me.packets
    expect(bytes.length).toBeLessThanOrEqual(question.length)
    expect(me.said()).toEqual([{ type: 'ack', sequence: 7, payload: '' }])
  })

  it('gets the ack payload if the reply is still no larger than the ping', () => {
    const { me } = knowing({ hooks: { ackPayload: () => Buffer.from('p') } })
    me.hear([ping(7, 'me', forged)], STRANGER)
    expect(me.said()).toEqual([{ type: 'ack', sequence: 7, payload: 'p' }])
  })

  it('gets a full reply with gossip if it was encrypted with our key', () => {
    const { me } = knowing({ security: { keyring: new Keyring([new Uint8Array(16)]) } })
    me.hear([ping(7, 'me', forged)], STRANGER)
    expect(answers(me)).toEqual(['ack 7 to 10.9.9.9:53 +'])
  })
})

describe('an indirect ping request', () => {
  const source = { sourceHost: A, sourcePort: 7_946, sourceNode: 'a' }
  const ask = (fields = {}) => indirectPing(7, 'b', { host: B, ...source, ...fields })

  /** The number of the ping that was made for it. */
  function relayed(me: WorldNode): number {
    const message = me
      .said()
      .toReversed()
      .find(({ type }) => type === 'ping')
    if (message?.type !== 'ping') throw new Error('no ping was made')
    return message.sequence
  }

  it('makes us ping the target with our own sequence number and name', () => {
    const { me } = knowing({ decisions: { sequence: () => 99 } }, { gossip: false })
    me.hear([ask()], A)
    expect(me.sent()).toEqual([
      {
        to: `${B}:7946`,
        messages: [
          {
            type: 'ping',
            sequence: 99,
            node: 'b',
            sourceHost: '10.0.0.1',
            sourcePort: 7_946,
            sourceNode: 'me',
          },
        ],
      },
    ])
  })

  it("gets an ack that has the requester's sequence number and omits the target's payload", () => {
    const { me } = knowing({}, { gossip: false })
    me.hear([ask()], A)
    me.hear([ack(relayed(me), 'payload')], B)
    expect(me.sent()).toEqual([
      { to: `${A}:7946`, messages: [{ type: 'ack', sequence: 7, payload: '' }] },
    ])
  })

  it('gets a nack if it asked for one and the target has not replied within 80% of the probe timeout', () => {
    for (const wanted of [true, false]) {
      const { me, world } = knowing({}, { gossip: false })
      me.hear([ask({ nack: wanted })], A)
      world.run(399)
      me.sent()
      world.run(1)
      expect(answers(me)).toEqual(wanted ? [`nack 7 to ${A}:7946`] : [])
    }
  })

  it('still gets an ack if the target replies after we have sent the nack', () => {
    const { me, world } = knowing({}, { gossip: false })
    me.hear([ask()], A)
    const sequence = relayed(me)
    world.run(800)
    me.sent()
    me.hear([ack(sequence)], B)
    expect(answers(me)).toEqual([`ack 7 to ${A}:7946`])
  })

  it('gets no nack once the ack was forwarded', () => {
    const { me, world } = knowing({}, { gossip: false })
    me.hear([ask()], A)
    me.hear([ack(relayed(me))], B)
    me.sent()
    world.run(5_000)
    expect(me.sent()).toEqual([])
  })

  it('is not acked when we receive only a nack, or an ack with the wrong sequence number', () => {
    const { me } = knowing({}, { gossip: false })
    me.hear([ask()], A)
    const sequence = relayed(me)
    me.hear([ack((sequence + 1) >>> 0)], B)
    me.hear([nack(sequence)], B)
    expect(me.sent()).toEqual([])
    expect(me.rejectedFor('unexpected-ack')).toBe(1)
  })

  it('is acked even if the target replies from a different address', () => {
    const { me } = knowing({}, { gossip: false })
    me.hear([ask()], A)
    me.hear([ack(relayed(me))], STRANGER)
    expect(answers(me)).toEqual([`ack 7 to ${A}:7946`])
  })

  it('expires one probe interval after the nack', () => {
    const { me, world } = knowing({ settings: { probeIntervalMs: 1_000 } }, { gossip: false })
    me.hear([ask({ host: STRANGER })], A)
    const sequence = relayed(me)
    world.run(1_499)
    me.hear([ack(sequence)], B)
    world.run(2)
    me.hear([ack(sequence)], STRANGER)
    expect(me.said().filter(({ type }) => type === 'ack')).toEqual([])
  })

  it('is answered at its source address if it states no reply address', () => {
    const { me, world } = knowing({}, { gossip: false })
    me.hear([indirectPing(7, 'b', { host: B })], STRANGER, 55)
    world.run(500)
    expect(answers(me).at(-1)).toBe(`nack 7 to ${STRANGER}:55`)
  })

  it("uses our own bind port as the target's port if it specifies none", () => {
    const { me } = knowing({ port: 7_777 }, { gossip: false })
    me.hear([ask({ port: 0 })], A)
    expect(me.sent()[0].to).toBe(`${B}:7777`)
  })

  it("always uses our own bind port as the target's port under protocol version 1", () => {
    const { me } = knowing({ port: 7_777, settings: { protocolVersion: 1 } }, { gossip: false })
    me.hear([ask({ port: 1_234 })], A)
    expect(me.sent()[0].to).toBe(`${B}:7777`)
  })

  it('is rejected if its target address is invalid', () => {
    const { me } = knowing()
    me.hear([ask({ host: '' })], A)
    expect(me.rejectedFor('bad-member')).toBe(1)
    expect(me.sent()).toEqual([])
  })

  it('causes a ping and a nack that carry gossip only if their recipients are known members', () => {
    const { me, world } = knowing()
    me.hear([ask()], A)
    world.run(500)
    expect(answers(me).map((text) => text.endsWith('+'))).toEqual([true, true])
    me.hear([indirectPing(8, 'z', { host: STRANGER, sourceHost: '10.9.9.9', sourcePort: 53 })], A)
    world.run(500)
    expect(answers(me).map((text) => text.endsWith('+'))).toEqual([false, false])
  })

  it('is rejected while too many other requests are pending, and accepted again later', {
    tags: 'slow',
  }, () => {
    const { me, world } = knowing({ settings: { probeIntervalMs: 1_000 } }, { gossip: false })
    for (let index = 0; index < limits.relayedPings + 5; index++) {
      me.hear([indirectPing(index, 'z', { host: STRANGER, ...source })], A)
    }
    expect(me.rejectedFor('overload')).toBe(5)
    expect(me.packets).toHaveLength(limits.relayedPings)
    world.run(1_600)
    me.sent()
    me.hear([ask()], A)
    expect(me.sent()).toHaveLength(1)
    expect(me.rejectedFor('overload')).toBe(5)
  })

  it('stops counting towards the limit of pending requests once it is answered or has expired', {
    tags: 'slow',
  }, () => {
    const { me, world } = knowing({ settings: { probeIntervalMs: 1_000 } }, { gossip: false })
    for (let round = 0; round < 2; round++) {
      for (let index = 0; index < limits.relayedPings; index++) {
        me.hear([indirectPing(index, 'b', { host: B, ...source })], A)
        if (index % 1_024 === 0) me.hear([ack(relayed(me))], B)
      }
      world.run(1_600)
      me.sent()
    }
    expect(me.rejectedFor('overload')).toBe(0)
  })
})

describe('a TCP ping', () => {
  const inStream = (bytes: Uint8Array) => ({ bytes, start: 1, end: bytes.length })

  it('is answered with an ack', () => {
    const { me } = knowing()
    const answer = me.engine.answerStreamPing(inStream(ping(7, 'me')), { host: A, port: 1 })
    expect(answer).toEqual(ack(7))
  })

  it("gets no reply if it is addressed to another member's name", () => {
    const { me } = knowing()
    expect(
      me.engine.answerStreamPing(inStream(ping(7, 'you')), { host: A, port: 1 }),
    ).toBeUndefined()
    expect(me.rejectedFor('wrong-name')).toBe(1)
  })

  it('gets no reply if it is malformed', () => {
    const { me } = knowing()
    expect(
      me.engine.answerStreamPing(inStream(user('nonsense')), { host: A, port: 1 }),
    ).toBeUndefined()
    expect(me.rejections.size).toBe(1)
  })
})
