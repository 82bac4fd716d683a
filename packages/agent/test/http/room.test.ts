import { describe, expect, test, vi } from 'vitest'
import { Room } from '../../src/daemon/http/server/room.ts'

const stays = new AbortController().signal
const nobody = () => {}

describe('The memory budget for HTTP bodies', () => {
  test('gives one body at most half of the free bytes, so that small bodies always fit', () => {
    const room = new Room(64)
    expect(room.take(33, nobody)).toBeUndefined()
    expect([32, 16, 8, 4].map((bytes) => room.take(bytes, nobody) !== undefined)).toEqual([
      true,
      true,
      true,
      true,
    ])
    expect(room.take(4, nobody)).toBeUndefined()
    expect(room.take(1, nobody)).toBeDefined()
  })

  test('makes a large body wait, without delaying small ones', async () => {
    const room = new Room(64)
    const first = room.take(32, nobody)
    const second = room.take(16, nobody)
    const entered: string[] = []
    const large = room.wait(32, nobody, stays).then(() => entered.push('large'))
    const small = room.wait(10, nobody, stays).then(() => entered.push('small'))
    second?.release()
    await small
    expect(entered).toEqual(['small'])
    first?.release()
    expect(await Promise.race([large, Promise.resolve('waits')])).toBe('waits')
  })

  test('reserves nothing for a client that disconnects while it is waiting for memory', async () => {
    const room = new Room(4)
    const held = room.take(2, nobody)
    const gone = new AbortController()
    const waiting = room.wait(2, nobody, gone.signal)
    gone.abort(new Error('gone'))
    await expect(waiting).rejects.toThrow('gone')
    held?.release()
    held?.release()
    expect(room.take(2, nobody)).toBeDefined()
  })

  test('disconnects a very slow client only when other requests are waiting for memory', async () => {
    vi.useFakeTimers()
    try {
      const room = new Room(8, 1_000)
      const given: string[] = []
      const claims = ['slow', 'quick', 'complete'].map((name, index) => {
        const claim = room.take([4, 2, 1][index] ?? 0, () => {
          given.push(name)
          claim?.release()
        })
        return claim
      })
      claims[2]?.settle()
      vi.advanceTimersByTime(10_000)
      expect(given).toEqual([])
      const waiting = room.wait(2, nobody, stays)
      vi.advanceTimersByTime(1_000)
      expect(given).toEqual([])
      claims[1]?.moved(1_000_000)
      vi.advanceTimersByTime(1_000)
      expect(given).toEqual(['slow'])
      expect(await waiting).toBeDefined()
    } finally {
      vi.useRealTimers()
    }
  })
})
