import { describe, expect, it } from 'vitest'
import { Keyring } from '../../src/wire/keyring.ts'
import { HAS_CRC } from '../../src/wire/message-type.ts'
import { CHECKSUM_LENGTH } from '../../src/wire/packet-security.ts'
import { alive, dead, ping, suspect } from './messages.ts'
import { solo } from './solo.ts'
import { World } from './world.ts'
import type { NodeOptions, WorldNode } from './world-node.ts'

const INTERVAL = 200
const host = (index: number): string => `10.0.1.${index}`

/** `me` and so many others at `host(0)` …, with nothing queued. Gossip begins at 199 ms. */
function among(count: number, options: NodeOptions = {}) {
  const result = solo(options)
  for (let index = 0; index < count; index++) {
    result.me.hear([alive(`m${index}`, { host: host(index), incarnation: 5 })])
  }
  result.me.core.membership.clear()
  result.me.told()
  return result
}

const say = ({ me, world }: ReturnType<typeof among>, text: string, subject?: string): void => {
  me.engine.broadcast(world.now, Buffer.from(text), subject, () => undefined)
}

const targets = (me: WorldNode): string[] => me.sent().map(({ to }) => to.split(':')[0])

describe('a gossip round', () => {
  it('goes to gossipNodes distinct members', () => {
    const bench = among(10)
    say(bench, 'hello')
    bench.world.run(INTERVAL)
    const hosts = targets(bench.me)
    expect(hosts).toHaveLength(3)
    expect(new Set(hosts).size).toBe(3)
    expect(hosts).not.toContain('10.0.0.1')
  })

  it('goes to live and suspected members, but never to members that left', () => {
    const bench = among(3)
    bench.me.hear([suspect('m0', 5, 'm1'), dead('m2', 5, 'm2')])
    bench.me.sent()
    bench.world.run(INTERVAL)
    expect(targets(bench.me).sort()).toEqual([host(0), host(1)])
  })

  it('goes to dead members until gossipToTheDeadMs has passed', () => {
    const bench = among(2, { settings: { gossipToTheDeadMs: 5_000 } })
    bench.me.hear([dead('m0', 5, 'm1')])
    bench.world.run(4_900)
    bench.me.sent()
    say(bench, 'soon')
    bench.world.run(100)
    expect(targets(bench.me)).toContain(host(0))
    bench.world.run(100)
    bench.me.sent()
    say(bench, 'late')
    bench.world.run(2_000)
    expect(new Set(targets(bench.me))).toEqual(new Set([host(1)]))
  })

  it('sends a message exactly as often as the retransmit limit allows, spread over several rounds', () => {
    const bench = among(5)
    say(bench, 'hello')
    bench.world.run(60_000)
    const said = bench.me.said().filter((message) => message.type === 'user')
    // 4 x ceil(log10(6 + 1))
    expect(said).toHaveLength(4)
  })

  it('sends a message more often in a larger cluster', () => {
    const bench = among(120)
    say(bench, 'hello')
    bench.world.run(60_000)
    expect(bench.me.said()).toHaveLength(12)
  })

  it('keeps a message queued while we are alone, and sends it once a member appears', () => {
    const bench = among(0)
    say(bench, 'hello')
    bench.world.run(1_000)
    expect(bench.me.sent()).toEqual([])
    bench.me.hear([alive('a', { host: host(1) })])
    bench.world.run(INTERVAL)
    expect(targets(bench.me)).toEqual([host(1)])
  })

  it('adds a checksum only for members that support one', () => {
    const bench = among(1)
    bench.me.hear([alive('old', { host: host(9), versions: [1, 4, 2, 0, 0, 0] })])
    bench.me.core.membership.clear()
    say(bench, 'hello')
    bench.world.run(INTERVAL)
    const firstBytes = new Map(bench.me.packets.map(({ to, bytes }) => [to, bytes[0]]))
    expect(firstBytes.get(`${host(0)}:7946`)).toBe(HAS_CRC)
    expect(firstBytes.get(`${host(9)}:7946`)).toBe(8)
  })

  it('sends nothing if gossip is turned off', () => {
    for (const settings of [{ gossipIntervalMs: 0 }, { gossipNodes: 0 }]) {
      const bench = among(3, { settings })
      say(bench, 'hello')
      bench.world.run(10_000)
      expect(bench.me.sent()).toEqual([])
    }
  })
})

describe('the gossip timer', () => {
  const gossipTimers = (me: WorldNode): number =>
    [...me.timers.keys()].filter(({ kind }) => kind === 'gossip').length

  it('runs only while a message is queued', () => {
    const bench = among(3)
    bench.world.run(INTERVAL)
    expect(gossipTimers(bench.me)).toBe(0)
    const rounds = bench.me.core.counters.gossipRounds
    bench.world.run(60_000)
    expect(bench.me.core.counters.gossipRounds).toBe(rounds)
    say(bench, 'hello')
    say(bench, 'again')
    expect(gossipTimers(bench.me)).toBe(1)
    bench.world.run(60_000)
    expect(gossipTimers(bench.me)).toBe(0)
  })

  it('stays on its original schedule when it restarts, as if it had never stopped', () => {
    const bench = among(3)
    for (const wait of [1_000, 1_057, 3_333, 7_199]) {
      bench.world.run(wait)
      say(bench, 'hello')
      const before = bench.me.packets.length
      bench.world.run(INTERVAL)
      const { at } = bench.me.packets[before]
      expect(at % INTERVAL).toBe(INTERVAL - 1)
      bench.world.run(5_000)
    }
  })

  it('does not repeat a round if it fired a little early', () => {
    const bench = among(3)
    const delays: number[] = []
    const { setTimer } = bench.me
    bench.me.setTimer = (timer, delayMs) => {
      if (timer.kind === 'gossip') delays.push(delayMs)
      else setTimer.call(bench.me, timer, delayMs)
    }
    bench.world.time.runTo(10 * INTERVAL)
    say(bench, 'hello')
    bench.world.run(INTERVAL - 3)
    bench.me.engine.timerFired(bench.world.now, { kind: 'gossip' })
    expect(delays).toEqual([INTERVAL - 1, INTERVAL + 2])
  })

  it('does not repeat a round because of a rounding error in its phase', () => {
    for (let seventh = 1; seventh <= 50; seventh++) {
      const world = new World(seventh)
      world.run(38_000 + seventh / 7)
      // Without peers, the message stays queued.
      const me = world.node('me')
      const { setTimer } = me
      me.setTimer = (timer, delayMs) => {
        if (timer.kind === 'gossip') expect(delayMs).toBeGreaterThan(INTERVAL / 2)
        setTimer.call(me, timer, delayMs)
      }
      world.run(60_000)
      expect(me.core.counters.gossipRounds).toBeGreaterThanOrEqual(60_000 / INTERVAL - 1)
    }
  })

  it('waits for the next round if a message is queued exactly at the time of a round', () => {
    const bench = among(3)
    bench.world.time.runTo(10 * INTERVAL - 1)
    say(bench, 'hello')
    bench.world.run(INTERVAL - 1)
    expect(bench.me.sent()).toEqual([])
    bench.world.run(1)
    expect(bench.me.sent()).not.toEqual([])
  })
})

describe('an outgoing packet', () => {
  const sizes = (me: WorldNode): number[] => me.packets.map(({ bytes }) => bytes.length)

  it.each<[string, NodeOptions]>([
    ['in plaintext', {}],
    ['with a label', { security: { label: Buffer.from('a label of some length') } }],
    ['with encryption', { security: { keyring: new Keyring([new Uint8Array(32)]) } }],
    [
      'with encryption version 0 and a label',
      {
        security: {
          keyring: new Keyring([new Uint8Array(16)]),
          encryptionVersion: 0,
          label: Buffer.from('blue'),
        },
      },
    ],
  ])(
    'that is sent %s is filled almost to udpBufferSize but never beyond it, counting the checksum',
    (_what, options) => {
      const bench = among(4, options)
      for (let index = 0; index < 300; index++)
        say(bench, `message ${index} ${'.'.repeat(index % 60)}`)
      bench.world.run(3_000)
      const lengths = sizes(bench.me)
      expect(Math.max(...lengths)).toBeLessThanOrEqual(1_400)
      expect(lengths[0]).toBeGreaterThan(1_340)
    },
  )

  it('has at most 127 messages', () => {
    const bench = among(1)
    for (let index = 0; index < 400; index++) say(bench, String(index % 10))
    bench.world.run(INTERVAL)
    expect(bench.me.sent()[0].messages).toHaveLength(127)
  })

  it('has no compound header if it holds a single message', () => {
    const bench = among(1)
    say(bench, 'x')
    bench.world.run(INTERVAL)
    expect([...bench.me.packets[0].bytes.subarray(CHECKSUM_LENGTH)]).toEqual([8, 120])
  })

  it("carries queued gossip along with an ack, and this counts towards the gossip's retransmit limit", () => {
    const bench = among(3)
    say(bench, 'hello')
    for (let index = 0; index < 4; index++) bench.me.hear([ping(index, 'me')], host(0))
    expect(bench.me.said().filter(({ type }) => type === 'user')).toHaveLength(4)
    expect(bench.me.core.userMessages.length).toBe(0)
  })

  it('never carries a queued message that is too large for it, and that message is dropped', () => {
    const bench = among(1, { settings: { udpBufferSize: 512 } })
    bench.me.hear([alive('a', { host: host(7), meta: 'm'.repeat(500) })])
    say(bench, 'x'.repeat(600))
    const { membership, userMessages } = bench.me.core
    const shedBefore = membership.shed
    bench.world.run(2_000)
    expect(bench.me.said()).toEqual([])
    expect([membership.length, membership.shed - shedBefore]).toEqual([0, 1])
    expect([userMessages.length, userMessages.shed]).toEqual([0, 1])
  })
})

describe('the share of each gossip packet that is set aside for user messages', () => {
  /** Kinds of the messages in the first packet, when there is much of both. */
  function firstPacket(userMessageShare: number): { users: number; others: number } {
    const bench = among(1, { settings: { userMessageShare } })
    for (let index = 0; index < 100; index++) {
      say(bench, 'u'.repeat(59))
      bench.me.hear([alive(`n${100 + index}`, { host: host(2), port: 1_000 + index })])
    }
    bench.world.run(INTERVAL)
    const [{ messages }] = bench.me.sent()
    const users = messages.filter(({ type }) => type === 'user').length
    return { users, others: messages.length - users }
  }

  it('is reserved while both user and membership messages are queued, so membership changes cannot starve user messages', () => {
    const { users, others } = firstPacket(25)
    expect(users).toBeGreaterThanOrEqual(5)
    expect(others).toBeGreaterThan(2 * users)
  })

  it('follows the setting userMessageShare', () => {
    expect(firstPacket(0).users).toBe(0)
    expect(firstPacket(100).others).toBe(0)
    const half = firstPacket(50)
    expect(half.users).toBeGreaterThan(firstPacket(25).users)
    expect(half.others).toBeLessThan(firstPacket(25).others)
  })

  it('lets a user message of any allowed size through while membership messages fill every packet', () => {
    for (const length of [100, 340, 346, 348, 350, 700, 1_000, 1_390]) {
      const bench = among(3)
      for (let index = 0; index < 100; index++) {
        bench.me.hear([alive(`n${100 + index}`, { host: host(2), port: 1_000 + index })])
      }
      say(bench, 'u'.repeat(length))
      bench.world.run(2 * INTERVAL)
      const types = bench.me.said().map(({ type }) => type)
      expect(types, `${length} bytes`).toContain('user')
      expect(types.filter((type) => type === 'alive').length).toBeGreaterThan(50)
    }
  })

  it('leaves most packets to membership messages if each user message needs a whole packet', () => {
    const bench = among(3)
    for (let index = 0; index < 100; index++) {
      bench.me.hear([alive(`n${100 + index}`, { host: host(2), port: 1_000 + index })])
      say(bench, 'u'.repeat(1_380))
    }
    bench.world.run(4 * INTERVAL)
    const firsts = bench.me.sent().map(({ messages }) => messages[0].type)
    expect(firsts.join(' ')).toBe(Array(3).fill('alive alive alive user').join(' '))
  })

  it('is not reserved if no user message is queued', () => {
    const bench = among(1)
    for (let index = 0; index < 100; index++) {
      bench.me.hear([alive(`n${100 + index}`, { host: host(2), port: 1_000 + index })])
    }
    bench.world.run(INTERVAL)
    expect(bench.me.packets[0].bytes.length).toBeGreaterThan(1_320)
  })

  it('is the whole packet if no membership message is queued', () => {
    const bench = among(1)
    for (let index = 0; index < 100; index++) say(bench, 'u'.repeat(59))
    bench.world.run(INTERVAL)
    expect(bench.me.packets[0].bytes.length).toBeGreaterThan(1_330)
  })

  it('does not delay a membership message, however many user messages are queued', () => {
    const bench = among(5)
    for (let index = 0; index < 5_000; index++) say(bench, 'u'.repeat(59))
    bench.me.hear([dead('m0', 5, 'm1')])
    bench.world.run(INTERVAL)
    for (const { messages } of bench.me.sent()) expect(messages[0].type).toBe('dead')
  })
})

describe('queued user broadcasts', () => {
  it('are limited in number, and the oldest is dropped and reported as shed', () => {
    const bench = among(1, { settings: { maxQueuedBroadcasts: 16 } })
    const outcomes: string[] = []
    for (let index = 0; index < 20; index++) {
      bench.me.engine.broadcast(0, Buffer.from(`m${index}`), undefined, (outcome) => {
        outcomes.push(`m${index} ${outcome}`)
      })
    }
    expect(outcomes).toEqual(['m0 shed', 'm1 shed', 'm2 shed', 'm3 shed'])
    expect(bench.me.core.userMessages.length).toBe(16)
  })

  it('are limited in total size', () => {
    const bench = among(1, { settings: { maxQueuedBytes: 65_536 } })
    for (let index = 0; index < 100; index++) say(bench, 'x'.repeat(1_000))
    expect(bench.me.core.userMessages.bytes).toBeLessThanOrEqual(65_536)
    expect(bench.me.core.userMessages.length).toBe(65)
  })

  it('are replaced by a newer broadcast with the same subject', () => {
    const bench = among(1)
    say(bench, 'old', 'config')
    say(bench, 'new', 'config')
    bench.world.run(INTERVAL)
    expect(bench.me.said()).toEqual([{ type: 'user', text: 'new' }])
  })

  it('are reported as sent once they reach the retransmit limit', () => {
    const bench = among(5)
    const outcomes: string[] = []
    bench.me.engine.broadcast(0, Buffer.from('m'), undefined, (outcome) => outcomes.push(outcome))
    bench.world.run(INTERVAL)
    expect(outcomes).toEqual([])
    bench.world.run(INTERVAL)
    expect(outcomes).toEqual(['sent'])
  })
})

it('a burst of broadcasts builds the candidate list for choosePartners only once', () => {
  const lists = new Set<unknown>()
  let choices = 0
  const choosePartners = ({ candidates, count }) => {
    lists.add(candidates)
    choices++
    return candidates.slice(0, count)
  }
  const { me, world } = solo({ hooks: { choosePartners } })
  me.hear(['a', 'b', 'c', 'd'].map((name) => alive(name)))
  for (let count = 0; count < 20; count++) {
    me.engine.broadcast(world.now, new Uint8Array(1_000), undefined, () => undefined)
  }
  me.engine.sendBroadcasts(world.now, 15, 128)
  expect([choices, lists.size]).toEqual([5, 1])
})

it('successive bursts of broadcasts share the candidate list until a member or its round-trip time changes', () => {
  const lists = new Set<unknown>()
  const choosePartners = ({ candidates, count }) => {
    lists.add(candidates)
    return candidates.slice(0, count)
  }
  const { me, world } = solo({ hooks: { choosePartners } })
  me.hear(['a', 'b', 'c', 'd'].map((name) => alive(name)))
  for (let count = 0; count < 20; count++) {
    me.engine.broadcast(world.now, new Uint8Array(1_000), undefined, () => undefined)
  }
  const listsAfterBurst = (): number => {
    me.engine.sendBroadcasts(world.now, 3, 128)
    return lists.size
  }
  expect([listsAfterBurst(), listsAfterBurst()]).toEqual([1, 1])
  me.hear([alive('e')])
  expect([listsAfterBurst(), listsAfterBurst()]).toEqual([2, 2])
  me.core.members.setRoundTrip(1, 5)
  expect([listsAfterBurst(), listsAfterBurst()]).toEqual([3, 3])
})
