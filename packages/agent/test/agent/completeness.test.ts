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
  'A full store that has %i peers counts as complete if it has rejected only writes from clients, and none from peers',
  async (peers) => {
    expect(await agentWith({ full: true, peers }).reason()).toBeUndefined()
  },
)

test.each([
  ['full', ({ stats }) => stats.refused.full++],
  [
    'damaged',
    ({ completeness, stats }) => {
      stats.peersAhead = 1
      completeness.damaged()
    },
  ],
])(
  'A store that lost keys because it was %s is considered incomplete until it has caught up with a peer',
  async (lack, lose) => {
    const agent = agentWith()
    lose(agent)
    expect(await agent.reason()).toBe(lack)
    Object.assign(agent.stats, { peers: 0, peersAhead: 0 })
    vi.advanceTimersByTime(60_000)
    expect(await agent.reason()).toBe(lack)
    agent.stats.peers = 1
    vi.advanceTimersByTime(5_000)
    expect(await agent.reason()).toBeUndefined()
  },
)

test('A damaged store may export as soon as it has caught up, without waiting for the next check', async () => {
  const { completeness, reason } = agentWith()
  completeness.damaged()
  expect(await reason()).toBeUndefined()
})

test('An export waits a limited time for a lagging store to catch up', async () => {
  const { reason, stats } = agentWith({ peersAhead: 1 })
  expect(await reason()).toBe('behind')
  setTimeout(() => stats.peersAhead--, 3_000)
  expect(await reason()).toBeUndefined()
})

test.each([
  ['has all keys if it was the last member', true, {}],
  ['may lack keys if other members ran after it stopped', false, { wasLast: false }],
  ['may lack keys if its store was removed', false, { keys: 0 }],
  [
    'may lack keys if a member disappeared while it was copying from that member',
    false,
    { phase: 'interrupted' },
  ],
])('A restarted agent without peers %s', async (_, isWhole, situation) => {
  const { keys = 1, phase = 'alone', wasLast = true } = situation
  const { reason } = agentWith({ keys, peers: 0 }, { state: 'incomplete', phase }, wasLast)
  expect((await reason()) === undefined).toBe(isWhole)
})

test.each([
  ['counts as complete', false],
  ['may lack keys if it is full', true],
])(
  'When a store is behind a peer and keeps receiving replicated writes, it %s',
  async (_, full) => {
    const { reason, stats } = agentWith({ full, peersAhead: 1, replicated: 0 })
    setInterval(() => stats.replicated++, 100)
    expect((await reason()) !== undefined).toBe(full)
  },
)

test('When a full store loses the member that it was copying from, it counts as incomplete until it has free space again', async () => {
  const { completeness, reason, stats } = agentWith({ full: true, refused: { full: 1 } })
  completeness.sourceLost()
  vi.advanceTimersByTime(60_000)
  expect(await reason()).toBe('full')
  stats.full = false
  vi.advanceTimersByTime(5_000)
  expect(await reason()).toBeUndefined()
})

test('A full store counts as complete a minute after it rejects a replicated write, even if it lost a peer once the initial copy was finished', async () => {
  const { completeness, reason, stats } = agentWith({ full: true })
  completeness.sourceLost()
  stats.refused.full++
  vi.advanceTimersByTime(60_000)
  expect(await reason()).toBeUndefined()
})

test('A full store still counts as incomplete 35 s after it rejects a replicated write', async () => {
  const { reason, stats } = agentWith({ full: true })
  stats.refused.full++
  vi.advanceTimersByTime(35_000)
  expect(await reason()).toBe('full')
})

test('A full store counts as incomplete if it rejects a key and a member then fails before the next sync', async () => {
  const { list, reason, stats } = agentWith({ full: true })
  stats.refused.full++
  list.emit('event', { type: 'fail' })
  vi.advanceTimersByTime(60_000)
  expect(await reason()).toBe('full')
})
