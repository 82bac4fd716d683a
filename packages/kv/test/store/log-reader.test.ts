import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { kvLimits } from '../../src/limits.ts'
import { ChangeLog } from '../../src/watching/change-log.ts'
import { LogReader } from '../../src/watching/log-reader.ts'

const CHANGES = 4
const BYTES = 100_000
const usualLimits = { ...kvLimits }

beforeEach(() => void Object.assign(kvLimits, { changes: CHANGES, changeBytes: BYTES }))
afterEach(() => void Object.assign(kvLimits, usualLimits))

function setUp(heapBytes) {
  const log = new ChangeLog('a', heapBytes)
  const put = (key, bytes = 0, times = 1) => {
    for (let turn = 0; turn < times; turn++) {
      log.append({ type: 'put', key, version: 'v', origin: 'o', value: new Uint8Array(bytes) })
    }
  }
  return {
    log,
    put,
    follow: (key, place = log.end) => new LogReader(log, { key }, place, () => undefined),
    /** Writes another key until all earlier changes have left the log. */
    fillLog: () => put('other', 0, CHANGES),
  }
}

const hasPlace = (reader) => reader.place !== undefined

describe('a LogReader whose unread changes leave the log', () => {
  it.each([
    [CHANGES, true],
    [CHANGES + 1, false],
  ])('with %d unread changes, keeps its place: %s', (count, isKept) => {
    const { put, follow, fillLog } = setUp()
    const reader = follow('k')
    put('k')
    fillLog()
    put('k', 0, count - 1)
    fillLog()
    expect(hasPlace(reader)).toBe(isKept)
  })

  it('loses its place once its backlog and its part of the log together exceed the byte limit', () => {
    const { put, follow, fillLog } = setUp()
    const reader = follow('k')
    put('k', 0.3 * BYTES)
    fillLog()
    put('k', 0.4 * BYTES, 2)
    put('other', 0, CHANGES - 1)
    expect(hasPlace(reader)).toBe(false)
  })

  it('counts the bytes of the changes between its cursor and its creation', () => {
    const { put, follow } = setUp()
    put('k', 0.4 * BYTES, 2)
    const reader = follow('k', 0)
    put('k', 0.4 * BYTES)
    expect(hasPlace(reader)).toBe(false)
  })

  it('does not count the bytes of changes that it has read', () => {
    const { put, follow, fillLog } = setUp()
    const reader = follow('k')
    for (let turn = 0; turn < 3; turn++) {
      put('k', 0.6 * BYTES)
      fillLog()
      expect(reader.next()?.key).toBe('k')
    }
  })

  it('gets a change from before its creation if it has resumed from a cursor', () => {
    const { put, follow, fillLog } = setUp()
    put('k')
    const reader = follow('k', 0)
    fillLog()
    expect(reader.next()?.cursor).toBe('a-1')
  })

  it('does not get a change again that only another reader of its key has left unread', () => {
    const { put, follow, fillLog } = setUp()
    const [, quick] = [follow('k'), follow('k')]
    put('k')
    quick.next()
    fillLog()
    expect(quick.next()).toBeUndefined()
  })

  it('gets no change of another key from before its creation', () => {
    const { put, follow } = setUp()
    put('other')
    put('k')
    expect(follow('k', 0).next()?.key).toBe('k')
  })

  it('gets its change although an earlier change of its key has left the log', () => {
    const { put, follow } = setUp()
    put('k')
    const reader = follow('k')
    put('k')
    put('other', 0, CHANGES - 1)
    expect(reader.next()?.cursor).toBe('a-2')
  })

  it('gets its change although a later reader of its key does not need it', () => {
    const { put, follow, fillLog } = setUp()
    const reader = follow('k')
    put('k')
    follow('k')
    fillLog()
    expect(reader.next()?.cursor).toBe('a-1')
  })

  it('gets all its changes although another reader of its key has no place', () => {
    const { log, put, follow, fillLog } = setUp()
    const reader = follow('k')
    new LogReader(log, { key: 'k' }, undefined, () => undefined)
    put('k', 0, 2)
    fillLog()
    expect([reader.next()?.cursor, reader.next()?.cursor]).toEqual(['a-1', 'a-2'])
  })

  it('has no cursor to resume from once it has lost its place', () => {
    const { log, put, follow } = setUp()
    const reader = follow('k')
    put('k', 0, CHANGES + 1)
    expect(log.place(reader.cursor)).toBeUndefined()
  })

  it('keeps its place although another reader of its key is ahead', () => {
    const { put, follow, fillLog } = setUp()
    const [slow, quick] = [follow('k'), follow('k')]
    put('k', 0, CHANGES)
    while (quick.next() !== undefined);
    fillLog()
    expect(hasPlace(slow)).toBe(true)
  })

  it('has a cursor that does not pass over its backlog', () => {
    const { put, follow, fillLog } = setUp()
    const reader = follow('k')
    put('k')
    fillLog()
    expect(reader.cursor).toBe('a-0')
  })

  it('frees its backlog when it closes', () => {
    const { log, put, follow, fillLog } = setUp()
    const reader = follow('k')
    put('k')
    fillLog()
    reader.close()
    expect(log.backlogs.bytes).toBe(0)
    expect(log.backlogs.nonEmpty.size).toBe(0)
  })
})

describe('a LogReader that resumes from an earlier cursor', () => {
  it('searches the log only as far as its first change', () => {
    const { log, put, follow } = setUp()
    put('k', 0, CHANGES)
    const peek = vi.spyOn(log, 'peek')
    follow('k', 0).next()
    expect(peek).toHaveBeenCalledTimes(1)
  })

  it('searches the log only once if it has no change there', () => {
    const { log, follow, fillLog } = setUp()
    fillLog()
    const peek = vi.spyOn(log, 'peek')
    const reader = follow('k', 0)
    reader.next()
    reader.next()
    expect(peek).toHaveBeenCalledTimes(CHANGES)
  })

  it('gets its change although the change at its cursor has left the log', () => {
    const { put, follow } = setUp()
    put('other')
    put('k')
    const reader = follow('k', 0)
    put('other', 0, CHANGES - 1)
    expect(reader.next()?.cursor).toBe('a-2')
  })

  it('gets only its own changes after the first of them has left the log', () => {
    const { put, follow } = setUp()
    for (const key of ['k', 'other', 'k']) put(key)
    const reader = follow('k', 0)
    put('other', 0, CHANGES - 2)
    expect([reader.next()?.cursor, reader.next()?.cursor]).toEqual(['a-1', 'a-3'])
  })
})

it('A subscription does not visit its readers for each dropped change if they have kept up', () => {
  const { log, put, fillLog } = setUp()
  let visits = 0
  log.subscriptions.add(
    { key: 'k' },
    {
      get place() {
        visits++
        return log.end
      },
      wake: () => undefined,
    },
  )
  put('k', 0, CHANGES)
  visits = 0
  fillLog()
  expect(visits).toBe(1)
})

describe('the backlogs of all readers', () => {
  /** Gives each reader one unread change of this size. Returns which readers keep their place. */
  function placesAfter(sizes, heapBytes) {
    const { put, follow, fillLog } = setUp(heapBytes)
    const readers = sizes.map((_, index) => follow(`k${index}`))
    for (const [index, bytes] of sizes.entries()) put(`k${index}`, bytes)
    fillLog()
    return readers.map(hasPlace)
  }

  it('may fill their limit', () => {
    expect(placesAfter([0.5 * BYTES, 0.45 * BYTES])).toEqual([true, true])
  })

  it('are evicted, largest first, until a quarter of their limit is free', () => {
    const sizes = [0.2, 0.24, 0.18, 0.22, 0.19].map((share) => share * BYTES)
    expect(placesAfter(sizes)).toEqual([true, false, true, false, true])
  })

  it('count many empty values as larger than one small value', () => {
    const { put, follow, fillLog } = setUp(16 * 3_000)
    const readers = [follow('one'), follow('many')]
    put('one', 10)
    put('many', 0, CHANGES)
    fillLog()
    expect(readers.map(hasPlace)).toEqual([true, false])
  })

  it('take at most a sixteenth of a small heap', () => {
    expect(placesAfter([3_000, 7_000], 16 * 10_000)).toEqual([true, false])
  })
})

describe('a stalled LogReader', () => {
  it('is not woken again until it has asked for a change in vain', () => {
    const { log, put } = setUp()
    const wake = vi.fn(() => reader.next())
    const reader = new LogReader(log, { key: 'k' }, log.end, wake)
    reader.next()
    put('k', 0, 2)
    expect(wake).toHaveBeenCalledTimes(1)
    reader.next()
    reader.next()
    put('k')
    expect(wake).toHaveBeenCalledTimes(2)
  })

  it('leaves a put in its backlog unbuilt until the first reader takes it', () => {
    const { log, follow, fillLog } = setUp()
    const [one, other] = [follow('k'), follow('k')]
    const value = new Uint8Array(3)
    const build = vi.fn(() => ({ type: 'put', key: 'k', version: 'v', origin: 'o', value }))
    log.append({ type: 'lazy', key: 'k', value, build })
    fillLog()
    expect(build).not.toHaveBeenCalled()
    expect(one.next()).toMatchObject({ type: 'put', value, cursor: 'a-1' })
    expect(other.next()?.cursor).toBe('a-1')
    expect(build).toHaveBeenCalledTimes(1)
    expect(log.backlogs.bytes).toBe(0)
  })
})
