import { describe, expect, it } from 'vitest'
import { World } from '../world.ts'
import type { WorldNode } from '../world-node.ts'

const SECOND = 1_000
const HOUR = 3_600 * SECOND
const DAY = 24 * HOUR

const text = (value: string): Uint8Array => new TextEncoder().encode(value)

/** Returns members with realistic settings, two seconds after their start. */
function cluster(count: number): { world: World; nodes: WorldNode[] } {
  const world = new World(5, { tombstoneLifeMs: DAY, maxSkewMs: 5 * SECOND })
  const nodes = world.cluster(count)
  world.run(2 * SECOND)
  return { world, nodes }
}

function warningsOf(node: WorldNode): string[] {
  return node.events.flatMap((event) => (event.type === 'warning' ? [event.warning.text] : []))
}

/** Restarts the members one after the other, as a rolling upgrade does. */
function restartInTurn(world: World, nodes: readonly WorldNode[]): void {
  for (const node of nodes) {
    node.crash()
    world.run(3 * SECOND)
    node.restart()
    world.run(10 * SECOND)
  }
}

const leases = (node: WorldNode): number => {
  const keys = Array.from({ length: 50 }, (_none, index) => `lease/${index}`)
  return keys.filter((key) => node.read(key) !== undefined).length
}

function writeLeases(node: WorldNode, ttlMs: number): void {
  for (let index = 0; index < 50; index++) node.write(`lease/${index}`, text('v'), ttlMs)
}

describe('Keys with a time to live', () => {
  const cases = [1, 2, 3, 5].flatMap((members) =>
    [HOUR, DAY, 30 * DAY, -DAY].map((aheadMs) => ({ members, aheadMs, hours: aheadMs / HOUR })),
  )
  it.each(cases)(
    'survive in a cluster of $members members when one clock jumps ahead by $hours h and is corrected 12 s later',
    { tags: 'slow' },
    ({ members, aheadMs }) => {
      const { world, nodes } = cluster(members)
      writeLeases(nodes[0], 54 * 60 * SECOND)
      world.run(SECOND)
      nodes[members - 1].clockOffsetMs = aheadMs
      for (let second = 0; second < 12; second++) {
        nodes[second % members].write('traffic', text(`${second}`))
        world.run(SECOND)
      }
      nodes[members - 1].clockOffsetMs = 0
      world.run(5 * SECOND)
      restartInTurn(world, nodes)
      expect(nodes.map(leases)).toEqual(nodes.map(() => 50))
    },
  )

  it('survive when a member’s clock stays wrong for hours, during which that member is partitioned and restarted', {
    tags: 'slow',
  }, () => {
    const { world, nodes } = cluster(3)
    const [one, , wrong] = nodes
    writeLeases(one, 100 * HOUR)
    world.run(SECOND)
    world.partition((index) => (index === 2 ? 0 : 1))
    wrong.clockOffsetMs = 10 * DAY
    world.run(2 * HOUR)
    wrong.crash()
    wrong.restart()
    world.run(HOUR)
    world.heal()
    world.run(60 * SECOND)
    expect(nodes.map(leases)).toEqual([50, 50, 50])
    wrong.clockOffsetMs = 0
    restartInTurn(world, nodes)
    expect(nodes.map(leases)).toEqual([50, 50, 50])
  })
})

describe('A member with a wrong clock, in a cluster of three,', () => {
  it.each([HOUR, DAY, -HOUR])(
    'still replicates and expires writes correctly if its clock is off by %d ms',
    (offsetMs) => {
      const { world, nodes } = cluster(3)
      const [wrong, one, two] = nodes
      wrong.clockOffsetMs = offsetMs
      world.run(10 * SECOND)
      one.write('k', text('earlier'))
      world.run(SECOND)
      const write = wrong.write('k', text('later'), 10 * SECOND)
      world.run(SECOND)
      expect(nodes.map((node) => node.read('k'))).toEqual(['later', 'later', 'later'])
      expect(write && wrong.isHeldElsewhere(write)).toBe(true)
      two.write('k', text('last'), 10 * SECOND)
      world.run(SECOND)
      expect(nodes.map((node) => node.read('k'))).toEqual(['last', 'last', 'last'])
      world.run(10 * SECOND)
      expect(nodes.map((node) => node.read('k'))).toEqual([undefined, undefined, undefined])
    },
  )

  it('logs a clock warning, while the other members log none', () => {
    const { world, nodes } = cluster(3)
    nodes[0].clockOffsetMs = 2 * HOUR
    world.run(20 * SECOND)
    expect(warningsOf(nodes[0])[0]).toMatch(
      /^This machine's clock is 2 h ahead of those of the other members\. Correct it/,
    )
    expect([...warningsOf(nodes[1]), ...warningsOf(nodes[2])]).toEqual([])
  })
})

describe('Two members whose clocks differ', () => {
  it('both log a warning, since neither can know which clock is wrong', () => {
    const { world, nodes } = cluster(2)
    nodes[0].clockOffsetMs = -90 * SECOND
    world.run(20 * SECOND)
    expect(warningsOf(nodes[0])[0]).toContain('1 min 30 s behind that of the only other member')
    expect(warningsOf(nodes[1])[0]).toContain('1 min 30 s ahead of that of the only other member')
  })

  it('do not permanently lose a key when the member whose clock is ahead expires it early', () => {
    const world = new World(5, { tombstoneLifeMs: 60 * SECOND, maxSkewMs: 5 * SECOND })
    const nodes = world.cluster(2)
    const [right, ahead] = nodes
    world.run(SECOND)
    writeLeases(right, HOUR)
    world.run(120 * SECOND)
    ahead.clockOffsetMs = DAY
    world.run(120 * SECOND)
    expect([leases(right), leases(ahead)]).toEqual([50, 0])
    ahead.clockOffsetMs = 0
    world.run(60 * SECOND)
    expect(nodes.map(leases)).toEqual([50, 50])
  })

  it('accept each other’s writes, and the write that was made last wins', () => {
    const { world, nodes } = cluster(2)
    const [ahead, other] = nodes
    ahead.clockOffsetMs = DAY
    const write = ahead.write('k', text('from tomorrow'))
    world.run(SECOND)
    expect(other.read('k')).toBe('from tomorrow')
    expect(write && ahead.isHeldElsewhere(write)).toBe(true)
    other.write('k', text('from today'))
    world.run(SECOND)
    expect(nodes.map((node) => node.read('k'))).toEqual(['from today', 'from today'])
  })
})

it('a key can still be overwritten after it was written by a member whose clock was a century ahead', () => {
  const { world, nodes } = cluster(2)
  const [ahead, other] = nodes
  world.partition((index) => index)
  ahead.clockOffsetMs = 36_500 * DAY
  ahead.write('k', text('from the future'))
  world.run(SECOND)
  ahead.clockOffsetMs = 0
  world.heal()
  world.run(SECOND)
  ahead.write('k', text('now'))
  world.run(5 * SECOND)
  expect(other.read('k')).toBe('now')
  other.write('k', text('next'))
  world.run(5 * SECOND)
  expect(nodes.map((node) => node.read('k'))).toEqual(['next', 'next'])
})

it('edits and deletes stay if all members boot in 1970, and one has missed them', () => {
  const { world, nodes } = cluster(3)
  const [writer, , stale] = nodes
  writer.write('expired', text('v'), SECOND)
  for (const key of ['edited', 'deleted']) writer.write(key, text('old'))
  world.run(3 * SECOND)
  stale.crash()
  writer.write('edited', text('new'))
  writer.write('deleted', undefined)
  world.run(SECOND)
  for (const node of nodes) node.crash()
  for (const node of nodes) {
    node.clockOffsetMs = 60 * SECOND - world.wallMs + world.now
    node.restart()
    world.run(2 * SECOND)
  }
  for (const node of nodes) node.clockOffsetMs = 0
  world.run(40 * SECOND)
  expect(nodes.map((node) => node.read('edited'))).toEqual(['new', 'new', 'new'])
  expect(nodes.filter((node) => node.read('deleted') !== undefined).length).toBe(0)
})

it("a starting member asks for its peers' clocks again at once if their answers came too late", () => {
  const { world, nodes } = cluster(3)
  const [node] = nodes
  node.crash()
  node.clockOffsetMs = -HOUR
  world.network.change({ delayMs: [600, 600] })
  node.restart()
  world.run(2 * SECOND)
  world.network.change({ delayMs: [5, 5] })
  world.run(2 * SECOND)
  expect(node.replica.clock.errorMs(node.instant)).toBeCloseTo(-HOUR, -4)
})
