import { beforeEach, describe, expect, it } from 'vitest'
import type { Cluster, Presence, PresenceChange } from '../src/index.ts'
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
