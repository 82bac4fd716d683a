import { setImmediate as nextTurn } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Turns } from '../../src/daemon/http/server/turns.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }))
afterEach(() => void vi.useRealTimers())

function turnsOf() {
  const turns = new Turns()
  const done: string[] = []
  const ask = (names: string, ms: number) => {
    for (const name of names) {
      turns.run(() => {
        vi.advanceTimersByTime(ms)
        done.push(name)
      })
    }
  }
  const doneInTurn = async () => {
    await nextTurn()
    return done.splice(0).join('')
  }
  return { ask, done, doneInTurn }
}

test('The request scheduler runs all queued requests in order at the end of the event loop turn', async () => {
  const { ask, done, doneInTurn } = turnsOf()
  ask('abc', 1)
  expect(done).toEqual([])
  expect(await doneInTurn()).toBe('abc')
})

test('The request scheduler yields to the event loop between expensive requests, and then runs the newest request first', async () => {
  const { ask, doneInTurn } = turnsOf()
  ask('abc', 11)
  expect(await doneInTurn()).toBe('a')
  ask('d', 11)
  expect([await doneInTurn(), await doneInTurn(), await doneInTurn()]).toEqual(['d', 'c', 'b'])
  ask('ef', 1)
  expect(await doneInTurn()).toBe('ef')
})
