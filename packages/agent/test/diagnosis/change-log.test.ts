import { EventEmitter } from 'node:events'
import { afterEach, expect, test, vi } from 'vitest'
import { MemberChangeLog } from '../../src/daemon/diagnosis/change-log.ts'
import { memberOf } from '../fakes/fake-memberlist.ts'

afterEach(() => vi.useRealTimers())

test.each([
  ['suspect', 5],
  ['fail', 2],
])('MemberChangeLog dates flapping from the first "%s", and not from the join', (type, times) => {
  vi.useFakeTimers()
  const list = new EventEmitter()
  const log = new MemberChangeLog(list)
  const happen = (event: string, forMs: number) => {
    list.emit('event', { type: event, member: memberOf('b') })
    vi.advanceTimersByTime(forMs)
  }
  happen('join', 300_000)
  for (let round = 0; round < times; round++) {
    happen(type, 4_000)
    happen('alive', 6_000)
  }
  expect(log.flapping()).toEqual([{ name: 'b', times, sinceMs: times * 10_000 }])
})
