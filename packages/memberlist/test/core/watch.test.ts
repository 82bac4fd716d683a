import { describe, expect, it, vi } from 'vitest'
import { variants } from '../../../../test/support/variants.ts'
import { goRules } from '../../src/core/rules.ts'
import { alive, dead } from './messages.ts'
import { Ring } from './ring.ts'
import type { NodeOptions, WorldNode } from './world-node.ts'

const many = (count: number) => Array.from({ length: count }, (_, index) => `m${index}`)

const failures = (nodes: readonly WorldNode[]) =>
  nodes.flatMap(({ events }) => events.filter(({ event }) => event.type === 'fail'))

/** The names of the members whose end this member has seen. */
const endsSeenBy = ({ events }: WorldNode) =>
  events.flatMap(({ event }) => (event.type === 'crash' ? event.record.name.text : [])).sort()

describe('the crash watch, which keeps TCP connections open to notice crashes,', () => {
  it('connects each member to all its peers, even after members join and leave', () => {
    const ring = new Ring()
    const [a, b] = ring.start('abcdefghijk')
    ring.kill(b)
    ring.node('l').join(a.address)
    ring.world.run(3_000)
    for (const name of 'acdefghijkl') {
      expect(ring.watches.filter((each) => each[0] === name)).toHaveLength(10)
      expect(ring.watches.filter((each) => each[2] === name)).toHaveLength(10)
    }
  })

  it('does not connect to Go members, and does not retry a member that declines the connection', {
    tags: 'slow',
  }, () => {
    const ring = new Ring()
    ring.answers.set('c', 'declined')
    ring.start('abcde', (name) => (name === 'b' ? { incarnation: 1, rules: goRules } : {}))
    ring.world.run(600_000)
    expect(ring.watches.filter((each) => each[0] === 'a')).toEqual(['a>d', 'a>e'])
    expect(ring.dials.filter((each) => /a>[bc]|b/.test(each))).toEqual(['a>c'])
  })

  it.each<NodeOptions>([
    { settings: { crashWatch: false } },
    { settings: { disableTcpPings: true } },
    { settings: { probeIntervalMs: 0 } },
    { rules: goRules },
    { hooks: { disableTcpPingsFor: () => true } },
  ])('is disabled if the member is configured with %j', (options) => {
    const ring = new Ring()
    ring.start('abc', () => options)
    expect(ring.dials).toEqual([])
  })

  it("renews each connection every three minutes, and sooner if the peer's host restarts without closing it", () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    ring.world.run(600_000)
    expect(ring.dials.filter((each) => each === 'a>b')).toHaveLength(4)
    b.crash()
    ring.node('b', { host: b.host }).join(a.address)
    ring.world.run(2_000)
    expect(ring.dials.filter((each) => each === 'a>b')).toHaveLength(5)
  })

  it('keeps a connection while its renewal fails', () => {
    const ring = new Ring()
    const [, b] = ring.start('ab')
    ring.answers.set('b', 'failed')
    ring.world.run(400_000)
    expect(ring.watchersOf(b)).toBe(1)
  })

  it('keeps the connection to a failed member for ten minutes after each failure', () => {
    const ring = new Ring()
    const [, b] = ring.start('ab')
    b.pause(15_000)
    ring.world.run(60_000)
    b.crash()
    ring.world.run(600_000)
    expect(ring.watchersOf(b)).toBe(1)
    ring.world.run(10_000)
    expect(ring.watchersOf(b)).toBe(0)
  })

  it('closes a connection once it has been renewed', () => {
    const ring = new Ring()
    ring.start('ab')
    ring.world.run(200_000)
    expect(ring.watches).toEqual(['a>b', 'b>a'])
  })

  it("does not check a name's new address when the connection to its old address closes", () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab', () => ({ trusting: true }))
    b.pause(120_000)
    ring.world.run(60_000)
    a.hear([alive('b', { host: '10.0.0.99', incarnation: b.incarnation() + 60 })])
    ring.dials.length = 0
    ring.kill(b)
    ring.world.run(2_000)
    expect(ring.dials).toEqual([])
  })

  it("closes the connection to a name's old address", () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab', () => ({ trusting: true }))
    b.pause(120_000)
    ring.world.run(60_000)
    a.hear([alive('b', { host: '10.0.0.99', incarnation: b.incarnation() + 60 })])
    ring.world.run(100)
    expect(ring.watchersOf(b)).toBe(0)
  })

  it('opens one connection to a slow newcomer, although the member list changes meanwhile', () => {
    const ring = new Ring()
    const [a] = ring.start('a')
    ring.world.network.change({ delayMs: [150, 160] })
    const b = ring.node('b')
    b.join(a.address)
    for (let step = 0; step < 40; step++) {
      a.engine.updateMeta(ring.world.now, Buffer.from(`${step}`))
      ring.world.run(50)
    }
    expect(ring.dialsTo(b)).toBe(1)
  })

  it('does not scan the member list again just because a renewal has succeeded', () => {
    const ring = new Ring()
    const [a] = ring.start('ab')
    const setTimer = vi.spyOn(a, 'setTimer')
    ring.world.run(200_000)
    expect(setTimer.mock.calls.filter(([{ kind }]) => kind === 'choose-watched')).toHaveLength(1)
  })

  it('gives the near place of a member that declines to the next member', { tags: 'slow' }, () => {
    const ring = new Ring()
    ring.answers.set('m0', 'declined')
    const nodes = ring.start(many(8))
    ring.world.run(200_000)
    const silent = nodes.flatMap((node) => ring.streamsTo(node).filter((each) => !each.keepAliveMs))
    expect(silent).toHaveLength(8 * 5)
  })

  it('forgets that a member has declined, once that member has failed', () => {
    const ring = new Ring()
    ring.answers.set('m0', 'declined')
    const [node] = ring.start(many(10))
    // The first members were near watchers for as long as the cluster was small.
    node.engine.updateMeta(ring.world.now, Buffer.from('new'))
    ring.world.run(3_000)
    node.pause(15_000)
    ring.answers.clear()
    ring.world.run(20_000)
    expect(ring.watchersOf(node)).toBe(9)
  })

  it('sends only the three pings of its crash check if a renewal comes due meanwhile', () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab', () => ({ recording: true }))
    const [{ startedAt }] = ring.streamsTo(b)
    ring.world.run(startedAt + 179_990 - ring.world.now)
    a.said()
    ring.kill(b)
    ring.world.run(140)
    expect(a.said().filter(({ type }) => type === 'ping')).toHaveLength(3)
  })

  it('reconnects without a pause if the member releases a stable connection', () => {
    const ring = new Ring()
    const [, b] = ring.start('ab')
    ring.world.run(20_000)
    ring.dials.length = 0
    ring.endStreamsTo(b, 'failed')
    ring.world.run(100)
    expect(ring.dials).toEqual(['a>b'])
  })

  it('reconnects soon, from far watchers too, after its first connections failed', () => {
    const ring = new Ring()
    ring.answers.set('m0', 'failed')
    const [node] = ring.start(many(10))
    ring.answers.clear()
    ring.world.run(30_000)
    expect(ring.watchersOf(node)).toBe(9)
  })

  it('backs off if each accepted connection ends within a second', () => {
    const ring = new Ring()
    const [, b] = ring.start('ab')
    for (let second = 0; second < 60; second++) {
      ring.endStreamsTo(b, 'failed')
      ring.world.run(1_000)
    }
    expect(ring.dialsTo(b)).toBeLessThan(15)
  })

  it('backs off while the renewal of a stable connection fails', () => {
    const ring = new Ring()
    const [, b] = ring.start('ab')
    ring.answers.set('b', 'failed')
    ring.world.run(240_000)
    expect(ring.dialsTo(b)).toBeLessThan(15)
  })

  it('backs off if a proxy accepts its connections and then closes them', () => {
    const ring = new Ring()
    ring.answers.set('b', 'failed')
    ring.start('ab')
    ring.world.run(600_000)
    expect(ring.dials.filter((each) => each === 'a>b').length).toBeLessThan(15)
  })
})

describe('the cost of the crash watch', { tags: 'slow' }, () => {
  it.each(variants([34, 32], [110, 22], [130, 5]))(
    'is, among %i members, %i watches on each',
    (size, watchers) => {
      const ring = new Ring()
      const nodes = ring.start(many(size))
      expect(new Set(nodes.map((node) => ring.watchersOf(node)))).toEqual(new Set([watchers]))
    },
  )

  /** Twelve members whose watches were opened for their final ranks, and are stable. */
  function settled() {
    const ring = new Ring()
    const nodes = ring.start(many(12))
    ring.world.run(200_000)
    ring.dials.length = 0
    return { ring, world: ring.world, node: nodes[0], nodes }
  }
  const update = (node: WorldNode, { now }: Ring['world']) =>
    node.engine.updateMeta(now, Buffer.from(`${now}`))

  it('is five connections in three minutes while nothing happens', () => {
    const { ring, world, node } = settled()
    world.run(180_000)
    expect(ring.dialsTo(node)).toBe(5)
  })

  it('is five connections for an update', () => {
    const { ring, world, node } = settled()
    update(node, world)
    world.run(30_000)
    expect(ring.dialsTo(node)).toBe(5)
  })

  it('is five connections for the refutation of a verdict', () => {
    const { ring, world, node, nodes } = settled()
    node.pause(15_000)
    world.run(14_000)
    expect(nodes[1].state(node.name)).toBe('dead')
    world.run(30_000)
    expect(ring.dialsTo(node)).toBe(5)
  })

  it('is five connections in 10 s for a member that updates 100 times a second', () => {
    const { ring, world, node } = settled()
    update(node, world)
    for (let step = 0; step < 145; step++) {
      world.run(200)
      for (let count = 0; count < 20; count++) update(node, world)
    }
    expect(ring.dialsTo(node)).toBe(15)
  })

  it('is five connections for an update of a member that declines watches', () => {
    const ring = new Ring()
    ring.answers.set('m0', 'declined')
    const [node] = ring.start(many(12))
    // The first members were near watchers for as long as the cluster was small.
    update(node, ring.world)
    ring.world.run(3_000)
    ring.dials.length = 0
    update(node, ring.world)
    ring.world.run(30_000)
    expect(ring.dialsTo(node)).toBe(5)
  })

  it('ends soon if members accept fewer watches than their peers want', () => {
    const ring = new Ring()
    ring.capacity = 8
    const [node] = ring.start(many(12))
    ring.world.run(20_000)
    ring.dials.length = 0
    ring.world.run(40_000)
    expect(ring.dialsTo(node)).toBe(0)
  })

  it("spreads a newcomer's far watches over time, and their renewals too", () => {
    const { ring, world, node } = settled()
    const newcomer = ring.node('new')
    newcomer.join(node.address)
    const farWatches = () => ring.streamsTo(newcomer).filter((each) => each.keepAliveMs)
    const countsOfNew = (stepMs: number, steps: number) =>
      Array.from({ length: steps }, () => {
        const before = farWatches()
        world.run(stepMs)
        return farWatches().filter((each) => !before.includes(each)).length
      }).filter((count) => count > 0)
    expect(countsOfNew(20, 100)).toEqual([1, 1, 1, 1, 1, 1, 1])
    expect(countsOfNew(5_000, 720)).toEqual([1, 1, 1, 1, 1, 1, 1])
  })

  it('includes no silent watch from a member that has become a far watcher', () => {
    const { ring, world, node, nodes } = settled()
    ring.node('new').join(node.address)
    world.run(200_000)
    const silent = nodes.map((each) => ring.streamsTo(each).filter((watch) => !watch.keepAliveMs))
    expect(Math.max(...silent.map(({ length }) => length))).toBe(5)
  })

  it('includes a silent watch from the member that has become a near watcher', () => {
    const { ring, world, nodes } = settled()
    const [gone, ...others] = nodes
    ring.kill(gone)
    world.run(3_000)
    const silent = others.map((node) => ring.streamsTo(node).filter((each) => !each.keepAliveMs))
    expect(Math.min(...silent.map(({ length }) => length))).toBe(5)
  })

  it('is, after a crash, three connections from each near watcher and one from each far one', () => {
    const { ring, world, node, nodes } = settled()
    ring.kill(node)
    world.run(1_000)
    expect(ring.dialsTo(node)).toBe(5 * 3 + 6)
    expect(nodes.flatMap(endsSeenBy)).toHaveLength(11)
  })

  it('includes requests to helpers from the near watchers only, after a crash', () => {
    const ring = new Ring()
    const [victim, ...others] = ring.start(many(12), () => ({ recording: true }))
    ring.world.run(200_000)
    for (const each of others) each.said()
    ring.kill(victim)
    ring.world.run(400)
    const asking = others.filter((each) => each.said().some(({ type }) => type === 'indirect-ping'))
    expect(asking).toHaveLength(5)
  })

  it('is, after the crash of a forgotten member, also one connection from each far watcher', () => {
    const { ring, world, node } = settled()
    node.pause(200_000)
    world.run(100_000)
    ring.dials.length = 0
    ring.kill(node)
    world.run(1_000)
    expect(ring.dialsTo(node)).toBe(5 * 3 + 6)
  })

  it('is no connection to a member whose watch closes just after its leave', () => {
    const { ring, world, node, nodes } = settled()
    const streams = ring.streamsTo(node)
    const leave = dead(node.name, node.incarnation(), node.name)
    node.crash()
    for (const each of nodes.slice(1)) each.hear([leave], node.host)
    for (const stream of streams) ring.report(stream, 'closed')
    world.run(1_000)
    expect(ring.dialsTo(node)).toBe(0)
  })

  it('includes no more than five watchers that tell everybody of a crash', () => {
    const { ring, world, node, nodes } = settled()
    ring.kill(node)
    world.run(1_000)
    const accusers = failures(nodes).map(({ event }) => event.from)
    expect(new Set(accusers).size).toBeLessThanOrEqual(5)
  })
})

describe('every member watches the new process', () => {
  it.each<[string, number, (node: WorldNode, ring: Ring) => void]>([
    ['a power loss of a second', 1_000, (node) => node.crash()],
    ['a power loss that was declared a failure', 20_000, (node) => node.crash()],
    ['a power loss after which the member was forgotten', 70_000, (node) => node.crash()],
    ['a crash', 1_000, (node, ring) => ring.kill(node)],
    [
      'a shutdown without a leave',
      1_000,
      (node, ring) => {
        node.crash()
        ring.endStreamsTo(node, 'failed')
      },
    ],
  ])('after %s', { tags: 'slow' }, (_name, downMs, end) => {
    const ring = new Ring()
    const [seed, old] = ring.start(many(10))
    ring.world.run(10_000)
    end(old, ring)
    ring.world.run(downMs)
    ring.answers.clear()
    const restarted = ring.node(old.name, { host: old.host })
    restarted.join(seed.address)
    ring.world.run(3_000)
    expect(ring.watchersOf(restarted)).toBe(9)
  })

  it('after a leave, although the old process was young', () => {
    const ring = new Ring()
    const [seed, old] = ring.start(many(10))
    old.engine.leave(ring.world.now, () => undefined)
    ring.world.run(1_000)
    old.crash()
    const restarted = ring.node(old.name, { host: old.host })
    restarted.join(seed.address)
    ring.world.run(3_000)
    expect(ring.watchersOf(restarted)).toBe(9)
  })
})

describe('crash detection', () => {
  it.each(['ab', 'abc', 'abcde', 'abcdefghijklmnopqrst'])(
    'reports a crash to every member within 0.2 s as a provisional failure (one letter per member: %s)',
    (names) => {
      const ring = new Ring()
      const [victim, ...others] = ring.start(names)
      ring.kill(victim)
      ring.world.run(200)
      expect(others.map((each) => each.state('a'))).toEqual(others.map(() => 'dead'))
      for (const { event } of failures(others)) {
        expect(event.provisionalMs).toBeGreaterThanOrEqual(6_000)
      }
    },
  )

  it('reports the crash of a member that has updated its metadata since its watch began', () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    b.engine.updateMeta(ring.world.now, Buffer.from('new'))
    ring.world.run(1_000)
    ring.kill(b)
    ring.world.run(200)
    expect(a.state('b')).toBe('dead')
  })

  it('waits for a helper that answers only after the last round', () => {
    const ring = new Ring()
    const [a, b, c] = ring.start('abc')
    c.pause(300)
    ring.kill(b)
    ring.world.run(1_000)
    expect(a.told()).toContain('fail b by a')
  })

  it('runs its three rounds 50 ms apart, even on a slow network', () => {
    const ring = new Ring()
    ring.world.network.change({ delayMs: [150, 160] })
    const [, b] = ring.start('ab')
    ring.dials.length = 0
    ring.kill(b)
    ring.world.run(110)
    expect(ring.dialsTo(b)).toBe(3)
  })

  it('informs all 13 survivors within a second when 7 members with consecutive names crash', () => {
    const ring = new Ring()
    const others = ring.start('abcdefghijklmnopqrst')
    for (const victim of others.splice(0, 7)) ring.kill(victim)
    ring.world.run(1_000)
    expect(ring.world.agrees(others)).toBe(true)
    expect(failures(others)).toHaveLength(7 * 13)
  })

  it('relies on probes when a whole host crashes, and reports that failure as final', () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    b.crash()
    ring.world.run(8_000)
    expect(a.told()).toContain('suspect b by a')
    expect(failures([a]).map(({ event }) => event.provisionalMs)).toEqual([0])
  })

  it.each(['abc', 'abcde', 'abcdef'])(
    'informs the only survivor within 0.2 s (one letter per member: %s)',
    (names) => {
      const ring = new Ring()
      const [survivor, ...victims] = ring.start(names)
      for (const victim of victims) ring.kill(victim)
      ring.world.run(200)
      expect(survivor.present()).toHaveLength(1)
    },
  )

  it.each([10, 20, 33])(
    'informs the only survivor of %i within 0.3 s',
    { tags: 'slow' },
    (size) => {
      const ring = new Ring()
      const [survivor, ...victims] = ring.start(many(size))
      for (const victim of victims) ring.kill(victim)
      ring.world.run(300)
      expect(survivor.present()).toHaveLength(1)
    },
  )

  it('informs two survivors of 20 within 0.5 s', { tags: 'slow' }, () => {
    const ring = new Ring()
    const [a, b, ...victims] = ring.start(many(20))
    for (const victim of victims) ring.kill(victim)
    ring.world.run(500)
    expect([a, b].map((each) => each.present().length)).toEqual([2, 2])
  })

  it('informs the only survivor of both crashes if the second victim hung during the first', () => {
    const ring = new Ring()
    const [a, b, c] = ring.start('abc')
    c.pause(5_000)
    ring.kill(b)
    ring.world.run(1_500)
    expect(failures([a])).toEqual([])
    ring.kill(c)
    ring.world.run(200)
    expect(a.present()).toHaveLength(1)
  })

  it('informs two survivors of six within 0.3 s, although most of their helpers have crashed', () => {
    const ring = new Ring()
    const [a, b, ...victims] = ring.start('abcdef', () => ({ settings: { indirectChecks: 1 } }))
    for (const victim of victims) ring.kill(victim)
    ring.world.run(300)
    expect([a, b].map((each) => each.present().length)).toEqual([2, 2])
  })

  it('relies on probes if one other member crashes while the last one falls silent', () => {
    const ring = new Ring()
    const [a, b, c] = ring.start('abc')
    ring.kill(b)
    c.crash()
    ring.world.run(3_000)
    expect(failures([a])).toEqual([])
  })

  it('does not count a member as crashed once it has answered again', () => {
    const ring = new Ring()
    const [a, b, c] = ring.start('abc')
    c.pause(900)
    ring.world.partition([a], [b])
    ring.closePort(b)
    ring.world.run(800)
    const { crashes, members } = a.engine.core
    expect(crashes.evidenceOf(members.slotOfNamesake(b.engine.core.selfRecord.name))).toBe('ended')
    ring.answers.delete('b')
    ring.world.heal()
    ring.world.run(3_000)
    ring.kill(c)
    ring.world.run(1_000)
    expect(failures([a]).map(({ event }) => event.member.record.name.text)).toEqual(['c'])
  })
})

describe("the report that a member's end was seen", () => {
  it('comes once, at each member that watched it', () => {
    const ring = new Ring()
    const [victim, ...others] = ring.start('abcdef')
    ring.kill(victim)
    ring.world.run(30_000)
    expect(others.map(endsSeenBy)).toEqual(others.map(() => ['a']))
  })

  it('comes right before the failure, so that no listener takes the member for silent', () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    ring.kill(b)
    ring.world.run(1_000)
    const types = a.events.map(({ event }) => event.type)
    expect(types.filter((type) => type === 'crash' || type === 'fail')).toEqual(['crash', 'fail'])
  })

  it('needs no helper, and leaves out a member that has only fallen silent', () => {
    const ring = new Ring()
    const [a, b, c] = ring.start('abc')
    ring.kill(b)
    c.crash()
    ring.world.run(60_000)
    expect(endsSeenBy(a)).toEqual(['b'])
  })

  it("comes even if another member's verdict arrives before the connection closes", () => {
    const ring = new Ring()
    const [a, b, c] = ring.start('abc')
    a.pause(400)
    ring.kill(b)
    ring.world.run(3_000)
    expect([a, c].map(endsSeenBy)).toEqual([['b'], ['b']])
  })

  it.each([
    ['was declared failed', 0, 15_000],
    ['was forgotten', 0, 120_000],
    ['missed the renewal of its watch', 176_000, 3_000],
    ['missed the renewal of its watch, and was forgotten', 176_000, 500_000],
  ])('comes for a process that froze, %s, and is then killed', (_name, afterMs, frozenMs) => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    ring.world.run(afterMs)
    b.pause(2 * frozenMs)
    ring.world.run(frozenMs)
    ring.kill(b)
    ring.world.run(2_000)
    expect(endsSeenBy(a)).toEqual(['b'])
  })

  it('comes for a frozen process that is killed just before its watch would be given up', () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    b.pause(700_000)
    ring.world.runUntil(() => a.state('b') === 'dead', 60_000)
    ring.world.run(599_950)
    ring.kill(b)
    ring.world.run(2_000)
    expect(endsSeenBy(a)).toEqual(['b'])
  })

  it('does not come for a failed member that answers late, while no helper answers', () => {
    const ring = new Ring()
    const [a, b, c] = ring.start('abc')
    b.pause(15_300)
    ring.world.run(15_000)
    c.pause(1_000)
    ring.closePort(b)
    ring.world.run(900)
    expect(endsSeenBy(a)).toEqual([])
  })

  it('does not come for a forgotten member whose ack is in flight on a slow network', () => {
    const ring = new Ring()
    ring.world.network.change({ delayMs: [150, 160] })
    const [a, b] = ring.start('ab')
    ring.world.partition([a], [b])
    ring.world.run(60_000)
    ring.world.heal()
    ring.closePort(b)
    ring.world.run(2_000)
    expect(endsSeenBy(a)).toEqual([])
  })

  it('comes once for a process that was forgotten, returned, and is then killed', () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    b.pause(60_000)
    ring.world.run(59_000)
    expect(a.state('b')).toBe('unknown')
    ring.world.runUntil(() => a.state('b') === 'alive', 60_000)
    ring.kill(b)
    ring.world.run(300)
    expect(endsSeenBy(a)).toEqual(['b'])
    expect(a.state('b')).toBe('dead')
  })

  it('does not come for a name that a live process has taken over at another address', () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    b.pause(120_000)
    ring.world.run(60_000)
    ring.kill(b)
    ring.world.run(20)
    ring.node('b').join(a.address)
    ring.world.run(2_000)
    expect(endsSeenBy(a)).toEqual([])
  })

  it.each([
    ['after the verdict', 15_000],
    ['after the member was forgotten', 60_000],
  ])('does not come behind a rejecting firewall if the watch is reset %s', (_name, cutMs) => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    ring.world.partition([a], [b])
    ring.answers.set('b', 'refused')
    ring.world.run(cutMs)
    ring.endStreamsTo(b, 'ended')
    ring.world.run(2_000)
    expect(endsSeenBy(a)).toEqual([])
  })

  it('does not come when a rejecting firewall resets the watches that send keepalives', () => {
    const ring = new Ring()
    const [walled, ...others] = ring.start(many(10))
    const streams = ring.streamsTo(walled).filter((each) => each.keepAliveMs !== undefined)
    expect(streams).not.toEqual([])
    ring.world.partition([walled], others)
    ring.answers.set(walled.name, 'refused')
    for (const stream of streams) ring.report(stream, 'ended')
    ring.world.run(2_000)
    expect(others.flatMap(endsSeenBy)).toEqual([])
  })

  it("does not come when a rejecting firewall answers the member's keepalive on an overdue watch", () => {
    const ring = new Ring()
    const [a, b, c] = ring.start('abc')
    // The firewall prevents the renewal, while the third member's probes keep both sides listed.
    ring.world.partition([a], [b])
    ring.answers.set('b', 'refused')
    ring.world.run(356_000)
    expect(a.state('b')).toBe('alive')
    c.pause(1_000)
    ring.endStreamsTo(b, 'ended')
    ring.world.run(900)
    expect(endsSeenBy(a)).toEqual([])
  })

  it('does not come at a far watcher that stalls before it has asked its helpers', () => {
    const ring = new Ring()
    const [walled, ...others] = ring.start(many(10))
    ring.world.partition([walled], others)
    ring.answers.set(walled.name, 'refused')
    ring.report(
      ring.streamsTo(walled).find((each) => each.keepAliveMs),
      'closed',
    )
    ring.world.run(120)
    for (const each of others) each.pause(1_000)
    ring.world.run(900)
    ring.world.heal()
    ring.world.run(1_000)
    expect(others.flatMap(endsSeenBy)).toEqual([])
  })

  it('comes after a reset, if the watch was silent and the member has not failed yet', () => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    b.crash()
    ring.answers.set('b', 'refused')
    ring.endStreamsTo(b, 'ended')
    ring.world.run(300)
    expect(endsSeenBy(a)).toEqual(['b'])
  })

  it.each<[string, (ring: Ring, node: WorldNode) => void]>([
    ['whose port is closed while it still answers pings', (ring, node) => ring.closePort(node)],
    [
      'that stays silent without refusing connections',
      (ring, node) => {
        node.crash()
        ring.answers.set(node.name, 'failed')
        ring.endStreamsTo(node)
      },
    ],
  ])('does not come for a member %s', (_name, trouble) => {
    const ring = new Ring()
    const [a, b] = ring.start('ab')
    trouble(ring, b)
    ring.world.run(30_000)
    expect(endsSeenBy(a)).toEqual([])
  })
})

describe('the crash watch', () => {
  it.each<[string, (ring: Ring, nodes: WorldNode[]) => void]>([
    ['while its packets still get through', (ring, [a]) => ring.closePort(a)],
    [
      'while its packets still get through via another member',
      (ring, [a, , c, d]) => {
        ring.world.partition([a], [c, d])
        ring.closePort(a)
      },
    ],
    [
      'if it is paused and its kernel still accepts connections',
      (ring, [a]) => {
        a.pause(3_000)
        ring.answers.set('a', 'failed')
        ring.endStreamsTo(a)
      },
    ],
    [
      'while the idle connection to it stays open',
      (ring, [a, ...others]) => {
        ring.answers.set('a', 'refused')
        ring.world.partition([a], others)
      },
    ],
    [
      'if the watching member is itself cut off',
      (ring, [a, b, c, d]) => {
        ring.world.partition([d], [a, b, c])
        ring.closePort(a)
      },
    ],
    [
      'if its packets are tunnelled over TCP',
      (ring, [a, ...others]) => {
        ring.tunnelled.add('a')
        ring.world.partition([a], others)
        ring.closePort(a)
      },
    ],
    [
      'if it has left, even if its leave message was lost',
      (ring, [a]) => {
        a.engine.leave(ring.world.now, () => undefined)
        ring.kill(a)
      },
    ],
  ])('does not report a member as failed %s', (_name, trouble) => {
    const ring = new Ring()
    const nodes = ring.start('abcd')
    trouble(ring, nodes)
    ring.world.run(3_000)
    expect(failures(nodes)).toEqual([])
  })

  it('does not report a member as failed if its firewall rejects connections, even when the members whose names sort next to it crash', () => {
    const ring = new Ring()
    const [walled, ...others] = ring.start('abcdefghijkl')
    ring.answers.set('a', 'refused')
    ring.world.partition([walled], others)
    for (const victim of others.splice(-4)) ring.kill(victim)
    ring.world.run(3_000)
    const failed = failures(others).map(({ event }) => event.member.record.name.text)
    expect(new Set(failed)).toEqual(new Set('ijkl'))
  })

  it("does not report a member as failed if it answers only a far watcher's last round", () => {
    const ring = new Ring()
    // Without a delay, each round's wait for acks is over when the next round is due.
    ring.world.network.change({ delayMs: [0, 0] })
    const [walled, ...others] = ring.start(many(10))
    ring.world.partition([walled], others)
    ring.answers.set(walled.name, 'refused')
    ring.report(
      ring.streamsTo(walled).find((each) => each.keepAliveMs),
      'closed',
    )
    ring.world.run(325)
    ring.world.heal()
    ring.world.run(1_000)
    expect(failures(others)).toEqual([])
  })

  it('does not report a member as failed while its ack is in flight on a slow network', () => {
    const ring = new Ring()
    ring.world.network.change({ delayMs: [150, 160] })
    const nodes = ring.start('ab')
    ring.closePort(nodes[0])
    ring.world.run(3_000)
    expect(failures(nodes)).toEqual([])
  })
})

describe('after the crash watch has wrongly declared a member dead', () => {
  it.each(['ab', 'abc', 'abcdefghijklmnopqrst'])(
    'every member lists it as alive again within a second, even without gossip (one letter per member: %s)',
    (names) => {
      const ring = new Ring()
      const [victim, ...others] = ring.start(names)
      for (const { engine } of [victim, ...others]) engine['gossip'].arm = () => undefined
      ring.world.partition([victim], others)
      ring.closePort(victim)
      ring.world.run(3_000)
      expect(failures(others)).toHaveLength(others.length)
      ring.world.heal()
      ring.world.runUntil(() => others.every((each) => each.state('a') === 'alive'), 1_000)
    },
  )
})
