import { beforeAll, describe, expect, it } from 'vitest'
import { World } from './world.ts'
import type { WorldNode } from './world-node.ts'

const names = ['a', 'b', 'c', 'd', 'e']

/** Each thing once: it is asked again and again. */
const nameNews = (node: WorldNode): string[] => [
  ...new Set(node.told().filter((text) => text.startsWith('name '))),
]

const hostsOf = (nodes: readonly WorldNode[], name: string): string[] =>
  nodes.map((node) => node.core.members.record(node.slot(name)).host)

describe('a process that joins with a name that is already in use', () => {
  it('learns of the conflict right after joining, and does not disturb the other members', () => {
    const world = new World(1)
    const nodes = world.cluster(names)
    for (const node of nodes) node.told()
    const second = world.node('c')
    second.join(nodes[0].address)
    world.run(100)
    expect(nameNews(second)).toEqual([`name taken by ${nodes[2].address}`])
    world.run(120_000)
    for (const node of nodes) expect(node.state('c')).toBe('alive')
    expect(new Set(hostsOf(nodes, 'c'))).toEqual(new Set([nodes[2].host]))
    const disturbed = nodes
      .flatMap((node) => node.told())
      .filter((text) => /^(fail|leave|update|join)/.test(text))
    expect(disturbed).toEqual([])
  })

  it('sends no leave message, because the other members would apply it to the original member', () => {
    const world = new World(1)
    const nodes = world.cluster(names)
    const second = world.node('c')
    second.join(nodes[0].address)
    world.run(10_000)
    for (const node of nodes) node.told()
    let isOver = false
    second.engine.leave(world.now, () => {
      isOver = true
    })
    world.run(10_000)
    expect(isOver).toBe(true)
    const news = nodes.flatMap((node) => node.told())
    expect(news.filter((text) => /^(fail|leave|update|join)/.test(text))).toEqual([])
  })

  it('takes over the name once the original member is gone', () => {
    const world = new World(2)
    const nodes = world.cluster(names)
    const second = world.node('c')
    second.join(nodes[0].address)
    world.run(10_000)
    nodes[2].crash()
    const others = nodes.filter((node) => !node.stopped)
    world.runUntil(() => hostsOf(others, 'c').every((host) => host === second.host), 15_000)
    expect(nameNews(second).at(-1)).toBe('name is ours')
    expect(world.agrees()).toBe(true)
  })
})

// Two clusters merge here, and each lists its own process under the name. Either may keep it.
describe('a name that a second process takes through a seed which is still joining', {
  tags: 'slow',
}, () => {
  const SEEDS = 40

  function contest(seed: number) {
    const world = new World(seed)
    const nodes = world.cluster(names)
    const newcomer = world.node('new')
    const second = world.node('c')
    second.join(newcomer.address)
    newcomer.join(nodes[0].address)
    world.run(180_000)
    const rivals = [nodes[2], second]
    const keepers = rivals.filter(({ core }) => core.nameHolder === undefined)
    const losers = rivals.filter((node) => !keepers.includes(node))
    return { seed, world, original: nodes[2], keepers, losers }
  }

  let contests: ReturnType<typeof contest>[]
  beforeAll(() => {
    contests = Array.from({ length: SEEDS }, (_, index) => contest(index + 1))
  })

  it('stays with exactly one of the two processes', () => {
    for (const { seed, keepers } of contests) expect(keepers, `seed ${seed}`).toHaveLength(1)
  })

  it('is reported as taken to the other process', () => {
    for (const { seed, keepers, losers } of contests) {
      expect(nameNews(losers[0]), `seed ${seed}`).toContain(`name taken by ${keepers[0].address}`)
    }
  })

  it('leaves the rest of the cluster in agreement', () => {
    for (const { seed, world, losers } of contests) {
      const members = world.live.filter((node) => !losers.includes(node))
      expect(world.agrees(members), `seed ${seed}`).toBe(true)
    }
  })

  // The share is about five in six, so chance would break this bound once in a million sets of seeds.
  it('stays with the original process in at least half of the runs', () => {
    const kept = contests.filter(({ keepers, original }) => keepers.includes(original))
    expect(kept.length).toBeGreaterThanOrEqual(SEEDS / 2)
  })
})

describe('a member whose name was taken by another process while it was paused', () => {
  it('learns of the conflict when it resumes, and the cluster keeps the new process', () => {
    const world = new World(4)
    const nodes = world.cluster(names)
    const [, , old] = nodes
    old.pause(8_000)
    world.run(100)
    const next = world.node('c')
    next.join(nodes[0].address)
    const others = nodes.filter((node) => node !== old)
    world.runUntil(() => world.agrees([...others, next]), 5_000)
    world.run(20_000)
    expect(nameNews(old)).toEqual([`name taken by ${next.address}`])
    for (const node of [...others, next, old]) node.told()
    world.run(300_000)
    expect(world.agrees([...others, next])).toBe(true)
    const news = [...others, next, old].flatMap((node) => node.told())
    expect(news.filter((text) => /^(fail|leave|update|join|name is)/.test(text))).toEqual([])
  })
})

describe('two merging clusters that each have a member with the same name', () => {
  it('keep only one of those two members, and inform the other of the name conflict', () => {
    const world = new World(5)
    const one = world.cluster(['a', 'b', 'x'])
    const other = world.cluster(['c', 'd', 'x'])
    one[0].join(other[0].address)
    const holders = [one[2], other[2]]
    world.run(240_000)
    const told = holders.filter((node) => node.core.nameHolder !== undefined)
    expect(told).toHaveLength(1)
    const members = [...one, ...other].filter((node) => !told.includes(node))
    expect(world.agrees(members)).toBe(true)
  })
})
