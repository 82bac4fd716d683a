import { describe, expect, it, vi } from 'vitest'
import { KvError } from '../../src/errors.ts'
import { kvLimits } from '../../src/limits.ts'
import { encodeMessage } from '../../src/wire/message.ts'
import { canonicalBytes } from '../canonical.ts'
import { World } from '../world.ts'
import type { WorldNode } from '../world-node.ts'

const text = (value: string): Uint8Array => new TextEncoder().encode(value)
const LIFE_MS = 8_000
const DAY_MS = 86_400_000

/** Members that know of each other, one second after they started. */
function cluster(count: number, settings = {}): { world: World; nodes: WorldNode[] } {
  const world = new World(7, settings)
  const nodes = world.cluster(count)
  world.run(1_000)
  return { world, nodes }
}

function codeOf(write: () => unknown): string {
  try {
    write()
    return 'none'
  } catch (error) {
    return error instanceof KvError ? error.code : String(error)
  }
}

const options = { ttlMs: 0, acks: 0, isTraced: false }

describe('A write to a replica', () => {
  it('reaches all other members within 60 ms if no packet is lost', () => {
    const { world, nodes } = cluster(4)
    nodes[0].write('k', text('v'))
    world.run(60)
    expect(nodes.map((node) => node.read('k'))).toEqual(['v', 'v', 'v', 'v'])
  })

  it('wins over other writes to the same key in the same millisecond if its writer has the highest id', () => {
    for (let seed = 0; seed < 5; seed++) {
      const world = new World(seed)
      const nodes = world.cluster(3)
      world.run(1_000)
      const writes = nodes.map((node) => node.write('k', text(node.name)))
      const origins = writes.map((write) => write?.origin.id ?? '')
      const { name } = nodes[origins.indexOf([...origins].sort()[2])]
      world.run(1_000)
      expect(nodes.map((node) => node.read('k'))).toEqual([name, name, name])
    }
  })

  it('reaches all members within a second even if the messages that push it to them are lost', () => {
    const { world, nodes } = cluster(3)
    world.network.change({ loss: 1, duplication: 0, delayMs: [0, 1] })
    nodes[0].write('k', text('v'))
    world.run(50)
    world.network.change({ loss: 0, duplication: 0, delayMs: [0, 1] })
    world.run(950)
    expect(nodes.map((node) => node.read('k'))).toEqual(['v', 'v', 'v'])
  })

  it('reaches every member of a cluster of 20', { tags: 'slow' }, () => {
    const { world, nodes } = cluster(20)
    for (let index = 0; index < 200; index++) nodes[0].write(`k${index}`, new Uint8Array(100))
    world.run(3_000)
    for (const node of nodes) expect(node.replica.state.keyCount).toBe(200)
  })

  it('is batched with others, so that 10,000 writes take fewer than 100 messages', {
    tags: 'slow',
  }, () => {
    const { world, nodes } = cluster(3, { maxBytes: 16 * 1_024 * 1_024 })
    const before = nodes[0].replica.counters.messagesSent
    for (let index = 0; index < 10_000; index++) nodes[0].write(`k${index}`, new Uint8Array(100))
    world.run(1_000)
    for (const node of nodes) expect(node.replica.state.keyCount).toBe(10_000)
    expect(nodes[0].replica.counters.messagesSent - before).toBeLessThan(100)
  })

  it('arrives intact even if its value is 16 MiB and 30 % of the messages are lost', {
    tags: 'slow',
  }, () => {
    const { world, nodes } = cluster(3, { maxBytes: 64 * 1_024 * 1_024 })
    const value = new Uint8Array(kvLimits.valueBytes).map((_byte, index) => index % 251)
    world.network.change({ loss: 0.3, duplication: 0, delayMs: [0, 5] })
    nodes[0].write('large', value)
    world.run(60_000)
    for (const { replica, instant } of nodes) {
      const there = replica.state.live('large', instant.wallMs)
      expect(Buffer.compare(there?.value ?? text(''), value)).toBe(0)
    }
  })

  it('is fetched only once if its value is large, even though several peers have it', {
    tags: 'slow',
  }, () => {
    const { world, nodes } = cluster(5, { maxBytes: 64 * 1_024 * 1_024 })
    const [late] = nodes
    late.crash()
    nodes[1].write('large', new Uint8Array(10_000_000))
    world.run(5_000)
    late.restart()
    world.run(10_000)
    expect(late.read('large')?.length).toBe(10_000_000)
    expect(late.replica.counters.bytesReceived).toBeLessThan(11_000_000)
  })
})

describe('A member that was unreachable for longer than the tombstone lifetime', () => {
  it('does not bring back a key that was deleted during a partition', () => {
    const { world, nodes } = cluster(3)
    const [away, one, other] = nodes
    away.write('k', text('old'))
    world.run(500)
    world.partition((index) => (index === 0 ? 0 : 1))
    one.write('k', undefined)
    world.run(6 * LIFE_MS)
    expect(one.replica.state.entries.size, 'the tombstone is gone').toBe(0)
    expect(away.read('k')).toBe('old')
    world.heal()
    world.run(5_000)
    expect([away, one, other].map((node) => node.read('k'))).toEqual([
      undefined,
      undefined,
      undefined,
    ])
    expect(away.replica.state.dropped).toBe(1)
  })

  it('does not bring back deleted keys from its disk after a restart', () => {
    const { world, nodes } = cluster(3)
    const [away, one] = nodes
    for (let index = 0; index < 50; index++) one.write(`k${index}`, text('old'))
    world.run(500)
    away.crash()
    for (let index = 0; index < 25; index++) one.write(`k${index}`, undefined)
    world.run(3 * LIFE_MS)
    away.restart()
    world.run(5_000)
    for (const node of nodes) expect(node.replica.state.keyCount).toBe(25)
    expect(canonicalBytes(away)).toBe(canonicalBytes(one))
  })

  it.each([2, 3])(
    'does not bring back deleted keys if only one of %i members saw the deletions',
    { tags: 'slow' },
    (count) => {
      const { world, nodes } = cluster(count)
      const [stays, ...away] = nodes
      for (let index = 0; index < 600; index++) stays.write(`k${index}`, text('old'))
      world.run(500)
      for (const node of away) node.crash()
      for (let index = 0; index < 500; index++) stays.write(`k${index}`, undefined)
      world.run(3 * LIFE_MS)
      for (const node of away) node.restart()
      world.run(60_000)
      for (const node of nodes) expect(node.replica.state.keyCount).toBe(100)
    },
  )

  it('does not bring back an old value of a deleted key, even if the only remaining peer never saw that value', () => {
    const { world, nodes } = cluster(3)
    const [writer, away, one] = nodes
    world.partition((index) => (index === 2 ? 0 : 1))
    writer.replica.write(writer.instant, 'k', text('first'), options)
    world.run(500)
    world.partition((index) => (index === 1 ? 0 : 1))
    writer.replica.write(writer.instant, 'k', text('second'), options)
    world.run(5_000)
    writer.crash()
    one.write('k', undefined)
    world.run(6 * LIFE_MS)
    expect(away.read('k')).toBe('first')
    world.heal()
    world.run(5_000)
    expect([away.read('k'), one.read('k')]).toEqual([undefined, undefined])
  })

  it('still spreads the deletes that it made before it crashed', () => {
    const { world, nodes } = cluster(3)
    const [away] = nodes
    const keys = Array.from({ length: 500 }, (_none, index) => `k${index}`)
    for (const key of keys) away.write(key, text('v'))
    world.run(500)
    world.partition((index) => (index === 0 ? 0 : 1))
    for (const key of keys) away.write(key, undefined)
    world.run(100)
    away.crash()
    world.run(6 * LIFE_MS)
    world.heal()
    world.network.change({ loss: 0, duplication: 0, delayMs: [0, 100] })
    away.restart()
    world.run(60_000)
    expect(nodes.map(({ replica }) => replica.state.keyCount)).toEqual([0, 0, 0])
  })

  it('keeps a write that it acknowledged while partitioned, although no other member had seen it', () => {
    const { world, nodes } = cluster(3)
    const [away, one] = nodes
    one.write('gone', text('old'))
    world.run(500)
    world.partition((index) => (index === 0 ? 0 : 1))
    away.write('mine', text('acknowledged'))
    world.run(1_000)
    one.write('gone', undefined)
    world.run(3 * LIFE_MS)
    world.heal()
    world.run(5_000)
    for (const node of nodes) {
      expect(node.read('mine')).toBe('acknowledged')
      expect(node.read('gone')).toBeUndefined()
    }
  })

  it('replaces its value if another member wrote the same key later', () => {
    const { world, nodes } = cluster(3)
    const [away, one] = nodes
    one.write('other', text('x'))
    world.run(500)
    world.partition((index) => (index === 0 ? 0 : 1))
    away.write('k', text('earlier'))
    world.run(1_000)
    one.write('other', undefined)
    one.write('k', text('later'))
    world.run(3 * LIFE_MS)
    world.heal()
    world.run(5_000)
    expect(nodes.map((node) => node.read('k'))).toEqual(['later', 'later', 'later'])
  })
})

describe('A key with a time to live', () => {
  it('expires at the same time on every member, without any message', () => {
    const { world, nodes } = cluster(2)
    nodes[0].write('k', text('v'), 2_000)
    world.run(1_950)
    expect(nodes.map((node) => node.read('k'))).toEqual(['v', 'v'])
    world.partition((index) => index)
    world.run(100)
    expect(nodes.map((node) => node.read('k'))).toEqual([undefined, undefined])
    expect(canonicalBytes(nodes[0])).toBe(canonicalBytes(nodes[1]))
    expect(nodes[1].events.filter(({ type }) => type === 'expire')).toHaveLength(1)
  })

  it('leaves no entry behind once its tombstone is forgotten', () => {
    const { world, nodes } = cluster(2)
    for (let index = 0; index < 100; index++) nodes[0].write(`k${index}`, text('v'), 500)
    world.run(2 * LIFE_MS)
    for (const { replica } of nodes) {
      expect(replica.state.entries.size).toBe(0)
      expect(replica.state.bytes).toBe(0)
    }
  })

  it('leaves no extra timers running after it has expired', () => {
    const { world, nodes } = cluster(1, { tombstoneLifeMs: DAY_MS })
    for (let key = 0; key < 200; key++) nodes[0].write(`k${key}`, text('v'), 50_000 - 100 * key)
    world.run(120_000)
    const setTimer = vi.spyOn(nodes[0], 'setTimer')
    world.run(120_000)
    const deadlines = setTimer.mock.calls.filter(([timer]) => timer === 'deadline')
    expect(deadlines.length).toBeLessThanOrEqual(2)
  })
})

describe('A full store', () => {
  const maxBytes = 100_000

  it('refuses new values, but still accepts a delete and then has room again', () => {
    const { world, nodes } = cluster(2, { maxBytes })
    const [one, other] = nodes
    for (let index = 0; index < 9; index++) one.write(`k${index}`, new Uint8Array(10_000))
    world.run(500)
    const write = () => one.replica.write(one.instant, 'more', new Uint8Array(10_000), options)
    expect(codeOf(write)).toBe('ERR_KV_FULL')
    expect(one.replica.state.isFull).toBe(true)
    expect(one.write('k0', undefined)).toBeDefined()
    expect(one.replica.state.isFull).toBe(false)
    expect(codeOf(write)).toBe('none')
    world.run(500)
    expect(other.read('more')?.length).toBe(10_000)
    for (const { replica } of nodes) expect(replica.state.bytes).toBeLessThanOrEqual(maxBytes)
  })

  /**
   * Writes short-lived keys, far more than the store could remember for a day, which lasts 24 s
   * here.
   */
  function churn(world: World, node: WorldNode): unknown[] {
    return Array.from({ length: 10 }, (_hour, hour) => {
      world.run(1_000)
      return Array.from({ length: 50 }, (_key, key) => node.write(`${hour}-${key}`, text('v'), 100))
    }).flat()
  }

  it('evicts the tombstones of expired keys instead of refusing new writes', {
    tags: 'slow',
  }, () => {
    const { world, nodes } = cluster(3, { maxBytes: 22_000, tombstoneLifeMs: 24_000 })
    nodes[1].write('stays', text('v'))
    expect(churn(world, nodes[0])).not.toContain(undefined)
    world.run(1_000)
    expect(nodes.map((node) => node.read('stays'))).toEqual(['v', 'v', 'v'])
    const [keys, ...others] = nodes.map(({ replica }) =>
      Array.from(replica.state.entries.values(), ({ key }) => key).sort(),
    )
    expect(keys.length).toBeLessThan(200)
    expect(others).toEqual([keys, keys])
  })

  it('does not accept a deleted key from a returning member after it has evicted the tombstone', () => {
    const { world, nodes } = cluster(3, { maxBytes: 22_000, tombstoneLifeMs: 24_000 })
    nodes[0].write('gone', text('v'))
    world.run(500)
    world.partition((index) => (index === 2 ? 1 : 0))
    nodes[0].write('gone', undefined)
    churn(world, nodes[0])
    expect(nodes[0].replica.state.entries.get('gone')).toBeUndefined()
    world.heal()
    world.run(2_000)
    expect(nodes.map((node) => node.read('gone'))).toEqual([undefined, undefined, undefined])
  })

  it.each([false, true])(
    'still catches up on an overwrite that it missed, if the new value needs no extra space (it has refused a local write: %s)',
    (hasRefused) => {
      const { world, nodes } = cluster(2, { maxBytes: 200_000 })
      const [one, other] = nodes
      for (let index = 0; index < 19; index++) one.write(`k${index}`, new Uint8Array(10_000))
      world.run(500)
      other.crash()
      one.replica.write(one.instant, 'k0', text('new'.padEnd(10_000)), options)
      world.run(2_000)
      other.restart()
      if (hasRefused) expect(other.write('more', new Uint8Array(10_000))).toBeUndefined()
      world.run(1_000)
      expect(other.read('k0')?.trim()).toBe('new')
      expect(other.replica.peers.get(one.name)?.isCaughtUpWith).toBe(true)
    },
  )

  it('reports that it is full if a missed value does not fit, and is not sent that value again', () => {
    const { world, nodes } = cluster(2)
    const [one, other] = nodes
    other.crash()
    one.replica.write(one.instant, 'large', new Uint8Array(200_000), options)
    world.run(2_000)
    other.restart()
    other.replica.state.memory = { room: 1_000, tombstones: Infinity }
    world.run(60_000)
    expect([other.replica.state.isFull, other.replica.counters.refused.full]).toEqual([true, 1])
  })

  it('fetches a large new value for an existing key soon after space is freed, no matter how long the store was full', () => {
    const { world, nodes } = cluster(2)
    const [one, other] = nodes
    one.write('large', new Uint8Array(1))
    world.run(2_000)
    other.replica.state.memory = { room: 1_000, tombstones: Infinity }
    one.write('large', new Uint8Array(200_000))
    world.run(1_000_000)
    other.replica.state.memory = { room: Infinity, tombstones: Infinity }
    world.run(40_000)
    expect(other.replica.state.entries.get('large')?.valueBytes).toBe(200_000)
  })

  it('fetches the writes that it had to refuse once it has room again', () => {
    const { world, nodes } = cluster(2, { maxBytes })
    const [one, other] = nodes
    world.partition((index) => index)
    for (let index = 0; index < 6; index++) {
      one.write(`a${index}`, new Uint8Array(10_000))
      other.write(`b${index}`, new Uint8Array(10_000))
    }
    world.heal()
    world.run(20_000)
    expect(other.replica.counters.refused.full).toBeGreaterThan(0)
    expect(other.replica.state.isFull).toBe(true)
    expect(other.replica.state.bytes).toBeLessThanOrEqual(maxBytes)
    for (let index = 0; index < 6; index++) other.write(`b${index}`, undefined)
    world.run(40_000)
    expect(canonicalBytes(one)).toBe(canonicalBytes(other))
    expect(other.replica.state.keyCount).toBe(6)
  })
})

describe('Acknowledgements of a write', () => {
  const acked = (node: WorldNode): string[] =>
    node.events.flatMap((event) => (event.type === 'confirmed' ? [event.member] : []))

  it('arrive once from each member that has stored it', () => {
    const { world, nodes } = cluster(3)
    nodes[0].replica.write(nodes[0].instant, 'k', text('v'), { ...options, acks: 2 })
    world.run(100)
    expect(acked(nodes[0]).sort()).toEqual(['n1', 'n2'])
  })

  it('arrive despite packet loss, also for a large value that must be fetched', () => {
    const { world, nodes } = cluster(3)
    world.network.change({ loss: 0.4, duplication: 0.3, delayMs: [0, 50] })
    nodes[0].replica.write(nodes[0].instant, 'k', new Uint8Array(300_000), { ...options, acks: 2 })
    world.run(10_000)
    expect(acked(nodes[0]).sort()).toEqual(['n1', 'n2'])
  })

  it('arrive from all 14 other members if the write is traced', () => {
    const { world, nodes } = cluster(15)
    const held = nodes[0].replica.write(nodes[0].instant, 'k', text('v'), {
      ...options,
      isTraced: true,
    })
    world.run(3_000)
    expect(new Set(acked(nodes[0])).size).toBe(14)
    const spreads = nodes[0].events.flatMap((event) =>
      event.type === 'spread' ? [event.spread] : [],
    )
    expect(spreads[spreads.length - 1]).toMatchObject({ key: 'k', expected: 14 })
    expect(spreads[spreads.length - 1].members).toHaveLength(14)
    expect(held.key).toBe('k')
  })

  it.each([
    [1_000, ['n1', 'n2']],
    [kvLimits.askMs + 1_000, ['n1']],
  ])(
    'of a traced write, if n2 was down and returns after %i ms, arrive from %j',
    (downMs, names) => {
      const { world, nodes } = cluster(3)
      const [writer] = nodes
      writer.replica.memberDown(writer.instant, 'n2')
      world.partition((index) => (index === 2 ? 1 : 0))
      writer.replica.write(writer.instant, 'k', text('v'), { ...options, isTraced: true })
      world.run(downMs)
      world.heal()
      writer.replica.memberUp(writer.instant, 'n2')
      world.run(5_000)
      expect(nodes[2].read('k')).toBe('v')
      expect(acked(writer)).toEqual(names)
    },
  )

  it('of a traced write arrive from the last member, even if an earlier one has gone since', () => {
    const { world, nodes } = cluster(4)
    const [writer] = nodes
    world.partition((index) => (index <= 1 ? 0 : 1))
    writer.replica.write(writer.instant, 'k', text('v'), { ...options, isTraced: true })
    world.run(500)
    writer.replica.memberDown(writer.instant, 'n1')
    world.partition((index) => index % 2)
    world.run(5_000)
    world.heal()
    world.run(10_000)
    expect(acked(writer)).toEqual(['n1', 'n2', 'n3'])
  })
})

describe('Restoring a data directory from a backup', () => {
  it('loses none of the writes made since the backup, because the member fetches them from its peers', () => {
    const { world, nodes } = cluster(3)
    const [back, one] = nodes
    back.write('a', text('1'))
    world.run(200)
    const copy = back.disk.copy()
    back.write('b', text('2'))
    world.run(200)
    back.crash()
    back.disk = copy
    world.partition((index) => (index === 0 ? 0 : 1))
    back.restart()
    back.write('c', text('3'))
    world.run(200)
    world.heal()
    world.run(5_000)
    for (const node of nodes) {
      expect(['a', 'b', 'c'].map((key) => node.read(key))).toEqual(['1', '2', '3'])
    }
    expect(canonicalBytes(back)).toBe(canonicalBytes(one))
  })

  it('loses no later writes when the same backup is restored on several members', {
    tags: 'slow',
  }, () => {
    const { world, nodes } = cluster(3, { maxBytes: 16 * 1_024 * 1_024 })
    nodes[0].write('old', text('from the backup'))
    world.run(1_000)
    const backup = nodes[0].disk.copy()
    for (const node of nodes) {
      node.crash()
      node.disk = backup.copy()
    }
    world.partition((index) => index)
    for (const node of nodes) node.restart()
    for (let turn = 0; turn < 200; turn++) {
      for (const node of nodes) node.write(`${node.name}/${turn}`, text(`${turn}`))
      world.run(5)
      if (turn === 100) world.heal()
    }
    world.run(5_000)
    for (const node of nodes) {
      expect(node.replica.state.keyCount).toBe(601)
      expect(canonicalBytes(node)).toBe(canonicalBytes(nodes[0]))
    }
  })
})

describe('A replica', () => {
  it('refuses and counts malformed messages, and messages from unknown members', () => {
    const { nodes } = cluster(2)
    const [one] = nodes
    one.receive('stranger', encodeMessage({ type: 'push', toConfirm: [], writes: [] }))
    one.receive('n1', Uint8Array.of(1, 99))
    expect(one.replica.counters.refused['unknown-member']).toBe(1)
    expect(one.replica.counters.refused.malformed).toBe(1)
  })
})
