import { describe, expect, test } from 'vitest'
import { canonicalBytes } from '../canonical.ts'
import { World } from '../world.ts'

function cluster(count) {
  const world = new World(3, { maxBytes: 100_000, tombstoneLifeMs: 86_400_000 })
  const nodes = world.cluster(count, (index) => index === 0)
  world.run(1_000)
  /** Writes three times as many short-lived keys as fit. */
  const churn = (...writers) => {
    for (let key = 0; key < 2_500; key++) {
      expect(
        writers[key % writers.length].write(`session/${key}`, Buffer.from('v'), 100),
      ).toBeDefined()
      if (key % 50 === 0) world.run(200)
    }
  }
  return { world, nodes, churn }
}

describe('Evicting expired keys from a full store', () => {
  test('makes room at once, and all replicas forget the same keys', { tags: 'slow' }, () => {
    const { world, nodes, churn } = cluster(3)
    nodes[1].write('stays', Buffer.from('v'))
    nodes[1].write('deleted', undefined)
    churn(...nodes)
    world.run(5_000)
    for (const node of nodes) {
      const { bytes, entries } = node.replica.state
      expect([node.read('stays'), entries.get('deleted').isDelete]).toEqual(['v', true])
      expect(entries.total).toBe(nodes[0].replica.state.entries.total)
      expect(bytes).toBeLessThanOrEqual(100_000)
    }
  })

  test('does not cause those keys to be rewritten when the members’ clocks differ by a second', {
    tags: 'slow',
  }, () => {
    const { world, nodes } = cluster(2)
    nodes[1].clockOffsetMs = 1_000
    nodes[1].replica.state.memory = { room: Infinity, tombstones: 0 }
    for (let key = 0; key < 600; key++) {
      nodes[0].write(`session/${key}`, Buffer.from('v'), 2_000)
      world.run(100)
    }
    expect(nodes.map(({ replica }) => replica.counters.rewritten)).toEqual([0, 0])
  })

  test.each(['runs on', 'restarts', 'is replaced'])(
    'does not bring back older values if the evicting member %s',
    { tags: 'slow' },
    (fate) => {
      const { world, nodes, churn } = cluster(3)
      const [writer, successor, away] = nodes
      const keys = Array.from({ length: 300 }, (_, key) => `old/${key}`)
      successor.crash()
      for (const key of keys) writer.write(key, Buffer.from('old'))
      world.run(1_000)
      world.partition((index) => (index === 2 ? 1 : 0))
      away.write('meanwhile', Buffer.from('v'))
      for (const key of keys) writer.write(key, Buffer.from('new'), 100)
      churn(writer)
      expect([writer.replica.state.entries.get(keys[0]), away.read(keys[0])]).toEqual([
        undefined,
        'old',
      ])
      away.write(keys.pop(), Buffer.from('newest'))
      if (fate === 'is replaced') successor.restart()
      world.run(5_000)
      if (fate !== 'runs on') writer.crash()
      if (fate === 'restarts') writer.restart()
      const survivor = fate === 'is replaced' ? successor : writer
      survivor.events.length = 0
      world.heal()
      world.run(60_000)
      const puts = survivor.events.filter(({ type }) => type === 'put')
      expect(puts.map(({ write }) => write.key).sort()).toEqual(['meanwhile', 'old/299'])
      expect(keys.filter((key) => away.read(key) !== undefined)).toEqual([])
      expect(canonicalBytes(away)).toBe(canonicalBytes(survivor))
    },
  )
})
