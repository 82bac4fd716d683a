import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { Presence, type PresenceChange } from '../src/presence/presence.ts'
import { fakeClock } from './fake-clock.ts'

let changes: PresenceChange[]
let room: Presence<string>

beforeEach(() => {
  vi.useFakeTimers()
  changes = []
  const road = {
    clock: fakeClock,
    announce: () => () => undefined,
    used: () => undefined,
    failed: () => undefined,
  }
  room = new Presence<string>('room', {}, road)
  room.on('change', (change) => changes.push(change))
})

afterEach(() => {
  vi.useRealTimers()
})

describe('a key', () => {
  it('comes at once, with others of the same turn, and goes after a grace', () => {
    room.came('ann', 'tab 1', 'home')
    room.came('bob', 'tab 2', 'office')
    vi.advanceTimersByTime(1)
    expect(changes).toEqual([{ joined: ['ann', 'bob'], left: [] }])
    room.went('ann', 'tab 1')
    vi.advanceTimersByTime(4_900)
    expect(changes).toHaveLength(1)
    expect(room.list().map(({ key }) => key)).toEqual(['ann', 'bob'])
    vi.advanceTimersByTime(200)
    expect(changes[1]).toEqual({ joined: [], left: ['ann'] })
    expect(room.list()).toEqual([{ key: 'bob', metas: ['office'] }])
  })

  it('stays as long as one of those that track it', () => {
    room.came('ann', 'tab 1', 'home')
    room.came('ann', 'tab 2', 'phone')
    expect(room.list()).toEqual([{ key: 'ann', metas: ['home', 'phone'] }])
    room.went('ann', 'tab 1')
    vi.advanceTimersByTime(60_000)
    expect(room.list()).toEqual([{ key: 'ann', metas: ['phone'] }])
    expect(changes).toHaveLength(1)
  })

  it('makes no noise when it comes back within the grace', () => {
    room.came('ann', 'tab 1', 'home')
    vi.advanceTimersByTime(1)
    room.went('ann', 'tab 1')
    vi.advanceTimersByTime(3_000)
    room.came('ann', 'tab 2', 'home')
    vi.advanceTimersByTime(60_000)
    expect(changes).toEqual([{ joined: ['ann'], left: [] }])
  })
})
