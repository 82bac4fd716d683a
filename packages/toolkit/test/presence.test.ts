import { beforeEach, describe, expect, it } from 'vitest'
import type { Cluster, Presence, PresenceChange } from '../src/index.ts'
import { Deployment } from '../src/testing/deployment.ts'
import { createTestNetwork, type TestNetwork } from '../src/testing.ts'

let network: TestNetwork
let other: Cluster
let changes: PresenceChange[]
let room: Presence<string>

beforeEach(async () => {
  network = createTestNetwork()
  other = await network.join()
  room = (await network.join()).presence('room')
  changes = []
  room.on('change', (change) => changes.push(change))
  return () => network.close()
})

const track = (key: string, meta: string) => other.presence('room').track(key, meta)

describe('a key that another process tracks', () => {
  it('comes at once, with others of the same turn, and goes after a grace', async () => {
    const untrack = track('ann', 'home')
    track('bob', 'office')
    await network.advance(10)
    expect(changes).toEqual([{ joined: ['ann', 'bob'], left: [] }])
    untrack()
    await network.advance(4_900)
    expect(room.list().map(({ key }) => key)).toEqual(['ann', 'bob'])
    await network.advance(200)
    expect(changes.slice(1)).toEqual([{ joined: [], left: ['ann'] }])
    expect(room.list()).toEqual([{ key: 'bob', metas: ['office'] }])
  })

  it('stays as long as one of those that track it', async () => {
    const untrack = track('ann', 'home')
    track('ann', 'phone')
    await network.advance(10)
    expect(room.list()).toEqual([{ key: 'ann', metas: ['home', 'phone'] }])
    untrack()
    await network.advance(10_000)
    expect(room.list()).toEqual([{ key: 'ann', metas: ['phone'] }])
    expect(changes).toHaveLength(1)
  })

  it('makes no noise when it comes back within the grace, at any process', async () => {
    const untrack = track('ann', 'home')
    await network.advance(10)
    untrack()
    await network.advance(3_000)
    room.track('ann', 'home')
    await network.advance(10_000)
    expect(changes).toEqual([{ joined: ['ann'], left: [] }])
  })

  it('is known to a newcomer, and goes when its process ends', async () => {
    track('ann', 'home')
    const later = (await network.join()).presence('room')
    expect(later.list()).toEqual([{ key: 'ann', metas: ['home'] }])
    await other.leave()
    await network.advance(5_100)
    expect([room.list(), later.list()]).toEqual([[], []])
  })
})

describe('keys that are tracked on demand', () => {
  const keysOf = (presence: Presence) => presence.list().map(({ key }) => key)
  const onDemand = { onDemand: true, graceMs: 0 }

  it('go only to the processes that have opened the presence', async () => {
    await using world = new Deployment(1)
    const all = []
    while (all.length < 6) all.push(await world.join())
    const [tracker, reader, late] = all
    const lobby = tracker.cluster.presence('lobby', onDemand)
    const read = reader.cluster.presence('lobby')
    lobby.track('ann', 0)
    await world.settle()
    const before = tracker.traffic.bytes
    lobby.track('bob', 'x'.repeat(5_000))
    await world.settle()
    expect(Math.floor((tracker.traffic.bytes - before) / 5_000)).toBe(1)
    expect([keysOf(lobby), keysOf(read)]).toEqual([
      ['ann', 'bob'],
      ['ann', 'bob'],
    ])
    await late.cluster.presence('lobby').ready()
    expect(keysOf(late.cluster.presence('lobby'))).toEqual(['ann', 'bob'])
  })

  it('follow a presence that empties and fills again, and go with their process', async () => {
    const lobby = other.presence('lobby', onDemand)
    const read = (await network.join()).presence('lobby', onDemand)
    const untrack = lobby.track('ann', 0)
    await network.advance(10)
    untrack()
    lobby.track('bob', 0)
    await network.advance(10)
    expect(keysOf(read)).toEqual(['bob'])
    await other.leave()
    await network.advance(10)
    expect(keysOf(read)).toEqual([])
  })

  it('arrive although the reader was blocked for longer than a request waits', async () => {
    const lobby = other.presence('lobby', onDemand)
    const reader = await network.join()
    const read = reader.presence('lobby', onDemand)
    lobby.track('ann', 0)
    await network.advance(10)
    const blocked = network.block(reader, 12_000)
    lobby.track('bob', 0)
    await blocked
    await network.advance(2_000)
    expect(keysOf(read)).toEqual(['ann', 'bob'])
  })

  it('need true or false', () => {
    expect(() => other.presence('lobby', { onDemand: 'yes' })).toThrow('true or false')
  })
})
