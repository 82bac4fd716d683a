import { describe, expect, it } from 'vitest'
import { World } from './world.ts'
import type { WorldNode } from './world-node.ts'

/** Nobody has heard of anybody. */
function strangers(names: readonly string[]): { world: World; nodes: WorldNode[] } {
  const world = new World(1)
  const nodes = names.map((name) => world.node(name, { recording: true }))
  for (const { core } of nodes) core.membership.clear()
  return { world, nodes }
}

describe('preloaded members', () => {
  it('are added as alive without any events or gossip', () => {
    const { world, nodes } = strangers(['a', 'b', 'c'])
    const [a] = nodes
    const known = nodes.map(({ engine }) => engine.self)
    a.engine.preload(world.now, known)
    expect(a.present()).toEqual(['a', 'b', 'c'])
    expect(a.incarnation('c')).toBe(nodes[2].incarnation())
    expect(a.told()).toEqual([])
    expect(a.queued()).toEqual([])
  })

  it('can be copied from another engine, and each copy gets its own probe order', () => {
    const names = Array.from({ length: 30 }, (_, index) => `m${index}`)
    const { world, nodes } = strangers(names)
    const known = nodes.map(({ engine }) => engine.self)
    const [first, ...others] = nodes
    first.engine.preload(world.now, known)
    for (const node of others) node.engine.preloadFrom(world.now, first.engine)
    expect(world.agrees(nodes)).toBe(true)
    const orders = others.map(({ core }) =>
      Array.from({ length: 5 }, () => core.members.nextToProbe(-1, () => undefined)).join(),
    )
    expect(new Set(orders).size).toBeGreaterThan(25)
    world.run(5_000)
    expect(world.agrees(nodes)).toBe(true)
    for (const node of nodes) node.crash()
    expect(world.registry.size).toBe(0)
  })
})
