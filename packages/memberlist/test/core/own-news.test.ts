import { describe, expect, it, vi } from 'vitest'
import { slowIt, variants } from '../../../../test/support/variants.ts'
import { pickRecipients, sendState } from '../../src/core/gossip/direct.ts'
import { goRules, ourRules, type Rules } from '../../src/core/rules.ts'
import { announceSelf } from '../../src/core/self.ts'
import { DEAD } from '../../src/core/table/state.ts'
import { alive, dead, ping, suspect } from './messages.ts'
import { missed, newsTrials } from './news-trials.ts'
import { solo, wary } from './solo.ts'
import { World } from './world.ts'
import type { NodeOptions, WorldNode } from './world-node.ts'

const names = (count: number) => Array.from({ length: count }, (_, index) => `m${index}`)

/** No round of gossip comes within a test, so every packet is a direct one. */
const SLOW_GOSSIP = { gossipIntervalMs: 60_000 }

/** One member whose peers are played by the test. It has sent nothing, and has nothing queued. */
function among(peers: number, options: NodeOptions = {}) {
  const { me, world } = solo(options)
  for (const [index, name] of names(peers).entries()) {
    me.hear([alive(name, { host: `10.0.1.${index}` })])
  }
  me.core.membership.clear()
  return { me, world }
}

/** A quiet cluster of nine, and a newcomer that neither gossips nor probes within a test. */
function withNewcomer(name = 'new', seedOptions: NodeOptions = {}) {
  const world = new World(1)
  const seed = world.node('seed', seedOptions)
  const nodes = [seed, ...names(8).map((each) => world.node(each))]
  for (const node of nodes.slice(1)) node.join(seed.address)
  world.run(5_000)
  const newcomer = world.node(name, {
    recording: true,
    settings: { ...SLOW_GOSSIP, probeIntervalMs: 0 },
    decisions: { stagger: (below) => below - 1 },
  })
  return { world, seed, nodes, newcomer }
}

/** The packets since the last call that hold nothing but an alive or dead message about the sender. */
const directPackets = (node: WorldNode) =>
  node.sent().filter(({ messages: [first, ...more] }) => {
    const isState = first.type === 'alive' || first.type === 'dead'
    return isState && first.node === node.name && more.length === 0
  })

/** Changes the metadata, and lets the turn of the event loop end. */
function update(node: WorldNode, world: World, meta: string): void {
  node.engine.updateMeta(world.now, Buffer.from(meta))
  world.run(0)
}

describe('a change of metadata', () => {
  it('goes to every other member at once, as an ordinary alive message', () => {
    const { me, world } = among(99)
    update(me, world, 'draining')
    const packets = me.sent()
    expect(new Set(packets.map(({ to }) => to)).size).toBe(99)
    for (const { messages } of packets) {
      expect(messages).toMatchObject([{ type: 'alive', node: 'me', meta: 'draining' }])
    }
  })

  it('goes to a suspected member, but not to one that has left or failed', () => {
    const { me, world } = among(3)
    me.hear([suspect('m0', 1, 'x'), dead('m1', 1, 'm1'), dead('m2', 1, 'x')])
    me.sent()
    update(me, world, 'draining')
    expect(me.sent().map(({ to }) => to)).toEqual(['10.0.1.0:7946'])
  })

  it.each<[string, number, NodeOptions]>([
    ['in a cluster of more than 100', 100, {}],
    ["under Go's rules", 8, { rules: goRules }],
    ['if gossipIntervalMs is 0', 8, { settings: { gossipIntervalMs: 0 } }],
    ['if gossipNodes is 0', 8, { settings: { gossipNodes: 0 } }],
  ])('is not sent directly %s, and neither is a leave', (_, peers, options) => {
    const { me, world } = among(peers, options)
    update(me, world, 'draining')
    me.engine.leave(world.now, () => undefined)
    expect(me.sent()).toEqual([])
  })

  it('sets no timer for a round in a cluster of more than 100', () => {
    const { me, world } = among(100)
    me.engine.updateMeta(world.now, Buffer.from('draining'))
    expect([...me.timers.keys()]).not.toContainEqual({ kind: 'news' })
  })

  it('is not sent directly if the cluster grows beyond 100 before the round', () => {
    const { me, world } = among(99)
    me.engine.updateMeta(world.now, Buffer.from('draining'))
    me.hear([alive('new')])
    world.run(0)
    expect(me.sent()).toEqual([])
  })

  it('is sent once, whatever packets and timers follow', () => {
    const { me, world } = among(8, { settings: SLOW_GOSSIP })
    update(me, world, 'draining')
    me.hear([alive('m0', { host: '10.0.1.0' })])
    world.run(30_000)
    expect(directPackets(me)).toHaveLength(8)
  })
})

describe('a series of changes', () => {
  it('shares one round within a turn of the event loop', () => {
    const { me, world } = among(8)
    me.engine.updateMeta(world.now, Buffer.from('first'))
    me.hear([alive('m0', { host: '10.0.1.0' })])
    update(me, world, 'second')
    const messages = me.said()
    expect(messages).toHaveLength(8)
    for (const each of messages) expect(each).toMatchObject({ meta: 'second' })
  })

  it('goes out at once five times', () => {
    const { me, world } = among(39)
    for (let load = 0; load < 9; load++) update(me, world, `load=${load}`)
    expect(me.sent()).toHaveLength(5 * 39)
  })

  it('sets one timer for all the changes that wait', () => {
    const { me, world } = among(39)
    for (let load = 0; load < 9; load++) update(me, world, `load=${load}`)
    expect([...me.timers].filter(([{ kind }]) => kind === 'news')).toEqual([[{ kind: 'news' }, 1]])
  })

  it('adds no more packets a second than gossip sends', () => {
    const { me, world } = among(39)
    const report = (seconds: number) => {
      for (let step = 0; step < 10 * seconds; step++) {
        update(me, world, `load=${world.now}`)
        world.run(100)
      }
    }
    report(1)
    me.sent()
    report(52)
    expect(me.sent()).toHaveLength(2 * 15 * 52)
  })

  it('ends with a round that carries the last change to everybody', () => {
    const { me, world } = among(39)
    for (let load = 0; load < 9; load++) update(me, world, `load=${load}`)
    world.run(2_500)
    me.sent()
    world.run(200)
    const last = me.sent()
    expect(new Set(last.map(({ to }) => to)).size).toBe(39)
    for (const { messages } of last) expect(messages).toMatchObject([{ meta: 'load=8' }])
  })

  it('does not hold up the leave', () => {
    const { me, world } = among(39)
    for (let load = 0; load < 9; load++) update(me, world, `load=${load}`)
    me.sent()
    me.engine.leave(world.now, () => undefined)
    const messages = me.said().filter(({ type }) => type !== 'ping')
    expect(messages).toHaveLength(39)
    for (const each of messages)
      expect(each).toMatchObject({ type: 'dead', node: 'me', from: 'me' })
  })
})

describe('a leave', () => {
  function leaving(members: number) {
    const world = new World(1)
    const nodes = world.cluster(names(members))
    world.run(5_000)
    const since = world.now
    const result = { tookMs: Number.POSITIVE_INFINITY }
    const leave = () => nodes[0].engine.leave(world.now, () => (result.tookMs = world.now - since))
    return { world, nodes, leave, result }
  }

  /** Leaves, and stops as soon as the leave is finished. */
  function close(node: WorldNode, world: World): void {
    node.engine.leave(world.now, () => world.after(0, () => node.crash()))
  }

  it('is finished after one round trip if enough members confirm it', () => {
    const { world, leave, result } = leaving(9)
    leave()
    world.run(1_000)
    expect(result.tookMs).toBeLessThanOrEqual(6)
  })

  it('is gossiped on if no member confirms it', () => {
    const { world, nodes, leave, result } = leaving(9)
    world.partition(nodes.slice(0, 1), nodes.slice(1))
    leave()
    world.run(1_000)
    expect(result.tookMs).toBeGreaterThan(6)
    expect(result.tookMs).toBeLessThanOrEqual(400)
  })

  it('reaches the last member despite a lost packet, if all the others leave together', () => {
    const { world, nodes } = leaving(9)
    const [last, ...others] = nodes
    world.cutLink(others[0], last)
    for (const node of others) close(node, world)
    world.heal()
    world.run(1_000)
    expect(last.present()).toEqual([last.name])
  })

  it.each<[string, (index: number) => number]>([
    ['one seed', () => 0],
    ['a seed each', (index) => index],
  ])('of all old members keeps together the newcomers that have just joined %s', (_, seedOf) => {
    const { world, nodes } = leaving(6)
    const newcomers = ['x', 'y', 'z'].map((name) => world.node(name))
    for (const [index, node] of newcomers.entries()) node.join(nodes[seedOf(index)].address)
    world.runUntil(() => newcomers.every(({ engine }) => engine.hasLivePeers), 100, 1)
    for (const node of nodes) close(node, world)
    world.run(1_000)
    for (const node of newcomers) expect(node.present()).toEqual(['x', 'y', 'z'])
  })

  it('takes the queued news to every member, and leaves it queued', () => {
    const { me, world } = among(8)
    me.hear([alive('new')])
    me.engine.leave(world.now, () => undefined)
    expect(me.said().filter(({ type }) => type === 'alive')).toHaveLength(9)
    expect(me.core.membership.unsent).toBe(2)
  })

  it.each([
    ['without gossip, which the members that stay need', ourRules, ['ack']],
    ["with gossip under Go's rules", goRules, ['ack', 'dead']],
  ])('is confirmed %s', (_, rules, expected) => {
    const { me } = among(8, { rules })
    me.hear([dead('m0', 1, 'm0'), ping(1, 'me', { sourceNode: 'm0' })], '10.0.1.0')
    expect(me.said().map(({ type }) => type)).toEqual(expected)
  })

  it('of an unknown member is confirmed without gossip, and without joining that member', () => {
    const { me } = among(8)
    const pingedBy = vi.spyOn(me.core.sync, 'pingedBy')
    me.hear([alive('new')])
    me.hear([dead('x', 1, 'x'), ping(1, 'me', { sourceNode: 'x' })])
    expect(me.said().map(({ type }) => type)).toEqual(['ack'])
    expect(pingedBy).not.toHaveBeenCalled()

    me.hear([dead('x', 1, 'y'), ping(2, 'me', { sourceNode: 'y' })])
    expect(me.said().map(({ type }) => type)).toEqual(['ack', 'alive'])
    expect(pingedBy).toHaveBeenCalledOnce()
  })

  it('asks only as many members to confirm as gossip would reach', () => {
    const { me, world } = among(39)
    me.engine.leave(world.now, () => undefined)
    expect(me.said().filter(({ type }) => type === 'ping')).toHaveLength(8)
  })
})

describe('a verdict on another member', () => {
  it('is sent directly even while another process has our name', () => {
    const { me } = among(2)
    me.hear([dead('m0', 1, 'm1')])
    me.core.nameHolder = me.core.selfRecord
    sendState(me.core, me.slot('m0'), pickRecipients(me.core))
    expect(me.said()).toMatchObject([{ type: 'dead', node: 'm0', from: 'me' }])
  })
})

describe('a packet from outside', () => {
  it.each([
    ['pings us', ping(1, 'me')],
    ['reports a new member', alive('other')],
  ])('causes no round if it %s', (_, message) => {
    const { me, world } = among(30, { settings: SLOW_GOSSIP })
    me.hear([message])
    world.run(30_000)
    expect(directPackets(me)).toEqual([])
  })
})

describe('a refutation', () => {
  it.each([
    ['a suspicion', suspect('me', 100, 'm0')],
    ['a dead message', dead('me', 100, 'm0')],
    ['wrong metadata', alive('me', { host: '10.0.0.1', incarnation: 101, meta: 'x' })],
  ])('of %s goes to every other member at once', (_, message) => {
    const { me, world } = among(30, { settings: SLOW_GOSSIP })
    me.hear([message])
    world.run(0)
    expect(new Set(directPackets(me).map(({ to }) => to)).size).toBe(30)
  })

  it('of a push/pull goes to every other member at once', () => {
    const { me, world } = among(30, { settings: SLOW_GOSSIP })
    me.merge([{ name: 'me', host: me.host, incarnation: me.incarnation(), state: DEAD }])
    world.run(0)
    expect(directPackets(me)).toHaveLength(30)
  })

  it.each([
    ['goes to a member that we have declared failed, while it gets gossip', 30_000, 1],
    ['does not go to a member that failed longer ago', 30_001, 0],
  ])('%s', (_, failedForMs, packets) => {
    const { me, world } = among(1, { settings: { ...SLOW_GOSSIP, probeIntervalMs: 0 } })
    me.hear([dead('m0', 1, 'x')])
    world.run(failedForMs)
    me.sent()
    me.hear([suspect('me', 100, 'x')])
    world.run(0)
    expect(directPackets(me)).toHaveLength(packets)
  })

  it('goes to a failed member if it shares a round with a change, and the next change does not', () => {
    const { me, world } = among(1, { settings: SLOW_GOSSIP })
    me.hear([dead('m0', 1, 'x'), suspect('me', 100, 'x')])
    update(me, world, 'first')
    update(me, world, 'second')
    expect(me.said()).toMatchObject([{ type: 'alive', meta: 'first' }])
  })

  it('goes to a failed member again if the accusation is repeated later', () => {
    const { me, world } = among(1, { settings: { ...SLOW_GOSSIP, probeIntervalMs: 0 } })
    me.hear([dead('m0', 1, 'x'), suspect('me', 100, 'x')])
    world.run(20_000)
    me.core.membership.clear()
    me.sent()
    me.hear([suspect('me', 100, 'x')])
    world.run(0)
    expect(directPackets(me)).toHaveLength(1)
  })

  it('does not go to a member that has left', () => {
    const { me, world } = among(1, { settings: SLOW_GOSSIP })
    me.hear([dead('m0', 1, 'm0'), suspect('me', 100, 'x')])
    world.run(0)
    expect(me.sent()).toEqual([])
  })

  it('goes to all live members, and to failed ones only up to 100 packets', () => {
    const { me, world } = among(150, { settings: SLOW_GOSSIP })
    for (const name of names(60)) me.hear([dead(name, 1, 'x')])
    me.hear([suspect('me', 100, 'x')])
    world.run(0)
    const places = directPackets(me).map(({ to }) => Number(/(\d+):/.exec(to)?.[1]))
    expect(places.filter((place) => place >= 60)).toHaveLength(90)
    expect(places).toHaveLength(100)
  })

  it('counts its packets to failed members against the rate limit', () => {
    const { me, world } = among(39, { settings: { probeIntervalMs: 0 } })
    for (const name of names(38)) me.hear([dead(name, 1, 'x')])
    for (let step = 0; step < 2_000; step++) {
      me.hear([suspect('me', me.incarnation(), 'forger')])
      world.run(10)
    }
    expect(me.sent().length).toBeLessThanOrEqual(5 * 39 + 2 * 15 * 20)
  })

  it('shares one round with the others that a pause has left in the socket', () => {
    const { me, world } = among(30, { settings: SLOW_GOSSIP })
    for (let count = 0; count < 3; count++) me.hear([suspect('me', me.incarnation(), 'm0')])
    world.run(0)
    expect(directPackets(me)).toHaveLength(30)
  })

  it.each([
    ['no second round if the accusation is repeated just after the first', 1_999, 0],
    ['a second round if the accusation is repeated later', 2_000, 30],
  ])('gets %s', (_, afterMs, packets) => {
    const { me, world } = among(30, { settings: { probeIntervalMs: 0 } })
    const accusation = suspect('me', me.incarnation(), 'm0')
    me.hear([accusation])
    world.run(afterMs)
    me.sent()
    me.hear([accusation])
    world.run(0)
    expect(directPackets(me)).toHaveLength(packets)
  })

  describe('after a large round', () => {
    /** Thirty packets of 542 bytes earn a rest of about 12 s. */
    function rested() {
      const { me, world } = among(30, { settings: { probeIntervalMs: 0 } })
      update(me, world, 'x'.repeat(400))
      const packetsAfter = (action: () => void) => {
        me.sent()
        action()
        world.run(0)
        return directPackets(me).length
      }
      const accuse = () => me.hear([suspect('me', me.incarnation(), 'm0')])
      world.run(10_000)
      expect(packetsAfter(accuse)).toBe(30)
      return { me, world, accuse, packetsAfter }
    }

    it.each([
      ['is left to gossip for a while', 12_000, 0],
      ['gets a round again later', 12_500, 30],
    ])('%s', (_, afterMs, packets) => {
      const { world, accuse, packetsAfter } = rested()
      world.run(afterMs)
      expect(packetsAfter(accuse)).toBe(packets)
    })

    it('gets a round at once if this process has paused since', () => {
      const { me, world, accuse, packetsAfter } = rested()
      me.pause(4_000)
      world.run(4_000)
      expect(packetsAfter(accuse)).toBe(30)
    })

    it('does not hold up a change', () => {
      const { me, world, accuse, packetsAfter } = rested()
      const both = () => {
        accuse()
        me.engine.updateMeta(world.now, Buffer.from('changed'))
      }
      expect(packetsAfter(both)).toBe(30)
    })
  })

  it.each([1, 2])(
    'does not keep a thin line full, although it brings new accusations (seed %i)',
    { tags: 'slow' },
    (seed) => {
      const world = new World(seed)
      // This world's streams bypass the line, so a TCP ping would always be in time. They use none
      // of its rate either, so the line is thinner than the 64 kbit/s that it stands for.
      const [first] = world.cluster(names(49), { settings: { disableTcpPings: true } })
      const edge = world.node('edge', { meta: 'x'.repeat(400) })
      edge.join(first.address)
      world.run(10_000)
      const { up } = world.network.throttle(
        edge.index,
        { kbitPerSecond: 48 },
        { kbitPerSecond: 1e6 },
      )
      edge.hear([suspect('edge', edge.incarnation(), 'm0')])
      world.run(20_000)
      const before = up.carriedBytes
      world.run(20_000)
      expect((up.carriedBytes - before) / 20).toBeLessThan(1_000)
    },
  )

  it("gets no round under Go's rules", () => {
    const { me, world } = among(8, { rules: goRules })
    me.hear([suspect('me', 100, 'm0')])
    world.run(0)
    expect(me.sent()).toEqual([])
  })

  it('gets no late round when a cluster of more than 100 shrinks', () => {
    const { me, world } = among(100, { settings: SLOW_GOSSIP })
    me.hear([suspect('me', 100, 'm0')])
    me.hear([dead('m0', 1, 'm0')])
    world.run(0)
    expect(me.sent()).toEqual([])
  })

  it('gets no round while another process has our name', () => {
    const { world, seed, newcomer } = withNewcomer('m3')
    newcomer.join(seed.address)
    world.runUntil(() => newcomer.engine.isCheckingName, 100, 1)
    newcomer.hear([ping(1, 'm3'), suspect('m3', newcomer.incarnation(), 'm0')])
    world.run(1_000)
    expect(directPackets(newcomer)).toEqual([])
  })

  it.each([
    ['new', (me: WorldNode) => me.incarnation()],
    ['refuted', () => 100],
  ])('stays within the rate limit under a flood of %s accusations', (_, incarnationOf) => {
    const { me, world } = among(39, { settings: { probeIntervalMs: 0 } })
    for (let step = 0; step < 6_000; step++) {
      me.hear([suspect('me', incarnationOf(me), 'forger')])
      world.run(10)
    }
    // A burst of five rounds, and 15 packets a second each for further rounds and for gossip.
    expect(me.sent().length).toBeLessThanOrEqual(5 * 39 + 2 * 15 * 60)
  })
})

describe('a member that the others call', () => {
  const cluster = names(40).map((name, index) => ({ name, host: `10.0.1.${index}` }))
  /** It has just started. The others have run for long, so it pings each before it admits it. */
  function called() {
    const { me, world } = wary({ settings: SLOW_GOSSIP, incarnation: 1_000 })
    announceSelf(me.core)
    return { me, world }
  }

  it('tells them all, including those that it has not admitted yet', () => {
    const { me, world } = called()
    me.merge(cluster, { join: true })
    world.run(20)
    expect(new Set(directPackets(me).map(({ to }) => to)).size).toBe(40)
  })

  it('tells them all, although its own join was never answered', () => {
    const { me, world } = called()
    me.engine.beginPushPull(true, undefined)
    me.merge(cluster, { join: true })
    world.run(20)
    expect(directPackets(me)).toHaveLength(40)
  })

  it('tells at most 100 members', () => {
    const { me, world } = called()
    const entries = names(200).map((name, index) => ({ name, host: `10.0.1.${index}` }))
    me.merge(entries, { join: true })
    world.run(20)
    expect(directPackets(me)).toHaveLength(100)
  })

  it('sends no round for a call once it has admitted a member', () => {
    const { me, world } = called()
    me.merge([{ name: 'newcomer', incarnation: 1_000 }], { join: true })
    world.run(20)
    me.sent()
    me.merge(cluster, { join: true })
    world.run(20)
    expect(directPackets(me)).toEqual([])
  })

  it.each([
    ['a newcomer that is alone', cluster.slice(0, 1), true],
    ['a push/pull that is no join', cluster, false],
  ])('sends no round for %s', (_, entries, join) => {
    const { me, world } = called()
    me.merge(entries, { join })
    world.run(20)
    expect(directPackets(me)).toEqual([])
  })

  it('sends no round that says more than its gossip, since the caller may have refused it', () => {
    const { me, world } = wary({ settings: SLOW_GOSSIP })
    me.merge([{ name: 'x' }, { name: 'y' }], { join: true })
    world.run(20)
    expect(directPackets(me)).toEqual([])
  })
})

describe('a newcomer', () => {
  it('is known to all members within 50 ms', () => {
    const { world, seed, nodes, newcomer } = withNewcomer()
    newcomer.join(seed.address)
    world.run(50)
    for (const node of nodes) expect(node.state('new')).toBe('alive')
  })

  it('sends one round, with the changes that it makes just after the join', () => {
    const { world, seed, newcomer } = withNewcomer()
    newcomer.join(seed.address)
    world.runUntil(() => newcomer.engine.hasLivePeers, 100, 1)
    update(newcomer, world, 'links')
    world.run(10)
    update(newcomer, world, 'links and store')
    world.run(5_000)
    const packets = directPackets(newcomer)
    expect(packets).toHaveLength(9)
    expect(packets[0].messages).toMatchObject([{ meta: 'links and store' }])
  })

  it('gives the seed its 20 ms even after it has had to refute the reply', () => {
    const { me, world } = among(8, { settings: SLOW_GOSSIP })
    const join = me.engine.beginPushPull(true, undefined)
    me.merge([{ name: 'me', host: me.host, incarnation: me.incarnation(), state: DEAD }])
    join.ended(world.now, { host: '10.0.1.0', port: 7946 }, 1)
    world.run(19)
    expect(me.sent()).toEqual([])
    world.run(1)
    expect(me.said()).toMatchObject([{ type: 'ping' }])
  })

  it('sends no round for a later join', () => {
    const { world, seed, newcomer } = withNewcomer()
    newcomer.join(seed.address)
    world.run(1_000)
    newcomer.sent()
    const again = newcomer.engine.beginPushPull(true, undefined)
    again.ended(world.now, seed, 1)
    world.run(1_000)
    expect(directPackets(newcomer)).toEqual([])
  })

  it('sends its round after a first join that reached only itself', () => {
    const { world, seed, newcomer } = withNewcomer()
    newcomer.engine.beginPushPull(true, undefined).ended(world.now, newcomer, 1)
    world.run(1_000)
    newcomer.join(seed.address)
    world.run(50)
    expect(directPackets(newcomer)).toHaveLength(9)
  })

  it.each<[string, NodeOptions]>([
    [
      'by a hook',
      { hooks: { judgeAlive: ({ name }) => (name.text === 'new' ? 'refuse' : 'accept') } },
    ],
    ['by its address', { hooks: { allowsAddress: (host) => host !== '10.1.0.10' } }],
  ])('tells nobody if the seed refuses it %s', (_, seedOptions) => {
    const { world, seed, nodes, newcomer } = withNewcomer('new', seedOptions)
    newcomer.join(seed.address)
    world.run(1_000)
    update(newcomer, world, 'ready')
    // Neither a push/pull that lists the newcomer nor a ping without its name shows acceptance.
    newcomer.merge([{ name: 'new', host: newcomer.host, incarnation: newcomer.incarnation() - 1 }])
    newcomer.hear([ping(1, '')])
    world.run(1_000)
    for (const node of nodes) expect(node.state('new')).toBe('unknown')
  })

  it('sends its round at the first probe if no gossip about it comes back', () => {
    const { me, world } = among(8, { settings: SLOW_GOSSIP })
    me.engine.beginPushPull(true, undefined).ended(world.now, { host: '10.0.1.0', port: 7946 }, 1)
    world.run(1_000)
    me.sent()
    me.hear([ping(1, 'me')])
    expect(directPackets(me)).toHaveLength(8)
  })

  it('does not ping the seed if a member has already accepted it', () => {
    const { me, world } = among(8, { settings: SLOW_GOSSIP })
    me.hear([ping(1, 'me')])
    me.sent()
    me.engine.beginPushPull(true, undefined).ended(world.now, { host: '10.0.1.0', port: 7946 }, 1)
    world.run(100)
    expect(me.said().filter(({ type }) => type === 'ping')).toEqual([])
  })

  it('does not ping the seed of a cluster of more than 100', () => {
    const { me, world } = among(100, { settings: SLOW_GOSSIP })
    me.engine.beginPushPull(true, undefined).ended(world.now, { host: '10.0.1.0', port: 7946 }, 1)
    world.run(100)
    expect(me.sent()).toEqual([])
  })

  it('tells nobody while another process has its name', () => {
    const { world, seed, newcomer } = withNewcomer('m3')
    newcomer.join(seed.address)
    world.run(1_000)
    update(newcomer, world, 'ready')
    newcomer.engine.leave(world.now, () => undefined)
    expect(directPackets(newcomer)).toEqual([])
  })

  it('sends its round once the process that had its name is gone', () => {
    const { world, seed, nodes, newcomer } = withNewcomer('m3')
    newcomer.join(seed.address)
    world.run(1_000)
    nodes[4].crash()
    world.runUntil(() => newcomer.core.nameHolder === undefined, 10_000)
    expect(directPackets(newcomer)).toHaveLength(8)
  })

  it('puts only a ping into a leave notice while another process has its name', () => {
    const { world, seed, newcomer } = withNewcomer('m3')
    newcomer.join(seed.address)
    world.run(1_000)
    newcomer.sent()
    newcomer.engine.leave(world.now, () => undefined)
    newcomer.engine.sendLeave(world.now, seed.core.selfRecord, () => undefined)
    expect(newcomer.said()).toMatchObject([{ type: 'ping' }])
  })

  it('sends its round only once its predecessor at another address has proved silent', () => {
    const { world, seed, nodes, newcomer } = withNewcomer('m3')
    nodes[4].crash()
    newcomer.join(seed.address)
    world.run(900)
    expect(directPackets(newcomer)).toEqual([])
    world.run(200)
    expect(directPackets(newcomer)).toHaveLength(8)
  })

  it('sends no leave directly while it checks whether its name is taken', () => {
    const { world, seed, newcomer } = withNewcomer('m3')
    newcomer.join(seed.address)
    world.runUntil(() => newcomer.engine.isCheckingName, 100, 1)
    newcomer.sent()
    newcomer.engine.leave(world.now, () => undefined)
    expect(newcomer.sent()).toEqual([])
  })
})

describe('a join, a change and a leave in a quiet cluster', { tags: 'simulation' }, () => {
  const kinds = ['join', 'change', 'leave'] as const

  it.each([3, 9, ...variants(30, 100)])('each reach all of %i members within 60 ms', (members) => {
    const times = newsTrials({ members, newcomers: 20, seed: members })
    for (const kind of kinds) expect(Math.max(...times[kind]), kind).toBeLessThanOrEqual(60)
  })

  slowIt('each miss a member at most a fifth as often as in Go, at 5 % loss', () => {
    // Each newcomer gets a new cluster, since departed members would raise the retransmit limit.
    const trials = (rules: Rules) =>
      Array.from({ length: 300 }, (_, seed) =>
        newsTrials({ members: 9, newcomers: 1, loss: 0.05, seed, rules }),
      )
    const [inGo, ours] = [trials(goRules), trials(ourRules)]
    for (const kind of kinds) {
      const missedInGo = missed(inGo.flatMap((times) => times[kind]))
      expect(missedInGo, kind).toBeGreaterThan(4)
      expect(missed(ours.flatMap((times) => times[kind])), kind).toBeLessThanOrEqual(missedInGo / 5)
    }
  })
})
