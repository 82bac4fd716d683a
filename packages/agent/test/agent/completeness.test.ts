import { EventEmitter } from 'node:events'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Completeness } from '../../src/daemon/lifecycle/completeness.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function agentWith(given = {}, copy = { state: 'complete' }, wasLast = false) {
  const stats = { keys: 1, full: false, peers: 1, peersAhead: 0, refused: { full: 0 }, ...given }
  const list = new EventEmitter()
  const completeness = new Completeness(list, { wire: 'native', stats: () => stats }, copy, wasLast)
  const reason = async () => {
    const waiting = completeness.reasonAfterWaiting(new AbortController().signal)
    if (stats.peersAhead > 0) await vi.advanceTimersByTimeAsync(15_000)
    return waiting
  }
  return { completeness, list, reason, stats }
}

test.each([0, 1])(
  'A full store with %i peers that refused only clients is whole',
  async (peers) => {
    expect(await agentWith({ full: true, peers }).reason()).toBeUndefined()
  },
)

test.each([
  ['full', ({ stats }) => stats.refused.full++],
  ['damaged', ({ completeness }) => completeness.damaged()],
])('A loss (%s) outlasts the peers, until the store catches up with one', async (lack, lose) => {
  const agent = agentWith()
  lose(agent)
  expect(await agent.reason()).toBe(lack)
  agent.stats.peers = 0
  vi.advanceTimersByTime(60_000)
  expect(await agent.reason()).toBe(lack)
  agent.stats.peers = 1
  vi.advanceTimersByTime(5_000)
  expect(await agent.reason()).toBeUndefined()
})

test('An export waits for a store that is behind, but not for ever', async () => {
  const { reason, stats } = agentWith({ peersAhead: 1 })
  expect(await reason()).toBe('behind')
  setTimeout(() => stats.peersAhead--, 3_000)
  expect(await reason()).toBeUndefined()
})

test.each([
  ['is whole if it was the last member', true, {}],
  ['may lack keys if others ran after it', false, { wasLast: false }],
  ['may lack keys if its store was removed', false, { keys: 0 }],
  ['may lack keys if a member came and went', false, { hasLostSource: true }],
])('A restarted agent that is alone %s', async (_, isWhole, situation) => {
  const { keys = 1, hasLostSource = false, wasLast = true } = situation
  const { reason } = agentWith({ keys, peers: 0 }, { state: 'incomplete', hasLostSource }, wasLast)
  expect((await reason()) === undefined).toBe(isWhole)
})

test.each([
  ['is whole', false],
  ['may lack keys if it is full', true],
])('A store that lags while writes keep arriving %s', async (_, full) => {
  const { reason, stats } = agentWith({ full, peersAhead: 1, replicated: 0 })
  setInterval(() => stats.replicated++, 100)
  expect((await reason()) !== undefined).toBe(full)
})

test('A full store whose source has gone is not made whole by an equally full peer', async () => {
  const { completeness, reason, stats } = agentWith({ full: true, refused: { full: 1 } })
  completeness.sourceLost()
  vi.advanceTimersByTime(60_000)
  expect(await reason()).toBe('full')
  stats.full = false
  vi.advanceTimersByTime(5_000)
  expect(await reason()).toBeUndefined()
})

test('A full store that had all keys when a member went away can catch up later', async () => {
  const { completeness, reason, stats } = agentWith({ full: true })
  completeness.sourceLost()
  stats.refused.full++
  vi.advanceTimersByTime(60_000)
  expect(await reason()).toBeUndefined()
})

test('A store that has just filled lacks keys during the longest pause between comparisons', async () => {
  const { reason, stats } = agentWith({ full: true })
  stats.refused.full++
  vi.advanceTimersByTime(35_000)
  expect(await reason()).toBe('full')
})

test('A full store lacks a refused key whose writer went away before they compared', async () => {
  const { list, reason, stats } = agentWith({ full: true })
  stats.refused.full++
  list.emit('event', { type: 'fail' })
  vi.advanceTimersByTime(60_000)
  expect(await reason()).toBe('full')
})
