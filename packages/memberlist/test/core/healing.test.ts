// @module-tag simulation
import { describe, expect, it } from 'vitest'
import { goRules } from '../../src/core/rules.ts'
import { World } from './world.ts'
import type { WorldNode } from './world-node.ts'

const MINUTE = 60_000

const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `n${index}`)

const failures = (nodes: readonly WorldNode[]): string[] =>
  nodes.flatMap((node) =>
    node.events.map(({ text }) => text).filter((text) => text.startsWith('fail')),
  )

describe('a partition', () => {
  it('is detected by both sides, which continue as separate clusters', () => {
    const world = new World(1)
    const nodes = world.cluster(names(8))
    const [one, other] = [nodes.slice(0, 4), nodes.slice(4)]
    world.partition(one, other)
    world.run(2 * MINUTE)
    expect(world.agrees(one)).toBe(true)
    expect(world.agrees(other)).toBe(true)
  })

  it.each([
    ['is short enough for refutations', 20_000, 30_000],
    ['outlasts gossipToTheDeadMs', 2 * MINUTE, 2 * MINUTE],
    ['lasts so long that both sides have forgotten each other', 10 * MINUTE, 5 * MINUTE],
  ])('heals by itself when it %s', (_what, durationMs, withinMs) => {
    const world = new World(2)
    const nodes = world.cluster(names(8))
    world.partition(nodes.slice(0, 4), nodes.slice(4))
    world.run(durationMs)
    expect(world.agrees(nodes)).toBe(false)
    world.heal()
    world.runUntil(() => world.agrees(nodes), withinMs, 200)
  })

  it('also heals by itself if it isolates one member, or splits the cluster in three', () => {
    const world = new World(3)
    const nodes = world.cluster(names(9))
    world.partition(nodes.slice(0, 1), nodes.slice(1))
    world.run(5 * MINUTE)
    expect(nodes[0].present()).toEqual(['n0'])
    world.heal()
    world.runUntil(() => world.agrees(nodes), 5 * MINUTE, 200)
    for (const at of [3, 6]) {
      world.partition(nodes.slice(at - 3, at), [...nodes.slice(0, at - 3), ...nodes.slice(at)])
    }
    world.run(5 * MINUTE)
    world.heal()
    world.runUntil(() => world.agrees(nodes), 5 * MINUTE, 200)
  })

  it('heals through the join addresses even if neither side has ever known the other', () => {
    const world = new World(4)
    const [seed, ...others] = names(6).map((name) => world.node(name))
    const addresses = [seed, ...others].map(({ address }) => address)
    world.partition([seed, ...others.slice(0, 2)], others.slice(2))
    for (const node of [seed, ...others]) node.join(...addresses)
    world.run(10 * MINUTE)
    expect(seed.present()).toEqual(['n0', 'n1', 'n2'])
    world.heal()
    world.runUntil(() => world.agrees(), 10 * MINUTE, 500)
  })

  it('does not heal if reconnecting is off, as in Go', () => {
    const world = new World(2)
    const nodes = world.cluster(names(8), { settings: { reconnectIntervalMs: 0 } })
    world.partition(nodes.slice(0, 4), nodes.slice(4))
    world.run(10 * MINUTE)
    world.heal()
    world.run(10 * MINUTE)
    expect(nodes.map((node) => node.present().length)).toEqual([4, 4, 4, 4, 4, 4, 4, 4])
  })
})

describe('an outage that isolates every member', () => {
  it.each([1, 3])('ends for ten Go members within 45 s, beside %i of ours', (count) => {
    const world = new World(11)
    const ours = world.cluster(names(count))
    const go = names(10).map((name) => world.node(`go-${name}`, { rules: goRules, incarnation: 1 }))
    for (const node of go) node.join(ours[0].address)
    world.runUntil(() => world.agrees(), MINUTE, 200)
    for (const node of world.nodes) world.partition([node], world.nodes)
    world.run(5 * MINUTE)
    expect(world.nodes.filter((node) => node.present().length > 1)).toEqual([])
    world.heal()
    world.runUntil(() => ours.every((node) => node.present().length === count + 10), 45_000, 200)
    world.runUntil(() => world.agrees(), MINUTE, 200)
  })
})

describe('a member whose join address does not answer', () => {
  it('joins once another member starts at that address, even ten minutes later', () => {
    const world = new World(5)
    const early = world.node('early')
    early.join('10.7.7.7:7946')
    world.run(10 * MINUTE)
    const late = world.node('late', { host: '10.7.7.7' })
    world.runUntil(() => world.agrees([early, late]), MINUTE)
  })
})

describe('on an unreliable network,', () => {
  it('no member is declared dead despite 10% packet loss, duplication and reordering', () => {
    const world = new World(6)
    const nodes = world.cluster(names(8))
    world.network.change({ loss: 0.1, duplication: 0.1, delayMs: [5, 150] })
    world.run(10 * MINUTE)
    expect(failures(nodes)).toEqual([])
    world.network.change({ loss: 0, duplication: 0 })
    world.runUntil(() => world.agrees(nodes), MINUTE)
  })

  it('indirect pings keep members from being declared dead when one direction between two members is cut', () => {
    const world = new World(7)
    const nodes = world.cluster(names(5))
    world.cutLink(nodes[0], nodes[1])
    world.run(10 * MINUTE)
    expect(failures(nodes)).toEqual([])
  })

  it('a member that receives TCP but no UDP is reported as udp-blocked instead of being declared dead', () => {
    const world = new World(8)
    const nodes = world.cluster(names(3))
    const { carry } = world
    world.carry = (from, bytes, address) => {
      if (address !== nodes[2].address) carry.call(world, from, bytes, address)
    }
    world.run(5 * MINUTE)
    expect(failures(nodes.slice(0, 2))).toEqual([])
    expect(nodes[0].told()).toContain('udp-blocked n2')
  })
})

describe('a crash', () => {
  it('is detected once by every member, within the time that the settings imply', () => {
    const world = new World(9)
    const nodes = world.cluster(names(8))
    nodes[3].crash()
    // A round of probes finds it, then the suspicion lasts at least 4 s, at most 24 s.
    const found = world.runUntil(() => world.agrees(), 10_000 + 24_000 + 2_000)
    expect(found).toBeGreaterThan(4_000)
    expect(failures(world.live).filter((text) => text.startsWith('fail n3'))).toHaveLength(7)
  })

  it('is detected by the remaining members even if it takes down most of the cluster', () => {
    const world = new World(10)
    const nodes = world.cluster(names(12))
    for (const node of nodes.slice(3)) node.crash()
    world.runUntil(() => world.agrees(), 5 * MINUTE, 200)
    expect(world.live).toHaveLength(3)
  })
})
