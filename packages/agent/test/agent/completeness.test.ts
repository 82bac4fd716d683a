import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Completeness } from '../../src/daemon/lifecycle/completeness.ts'
import { FakeStore } from '../fakes/fake-store.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function agentWith(counters = {}, firstCopy = {}, wasLast = false, start = {}) {
  const { missing = ['b'], readyWhenCutOff = false } = start
  const store = new FakeStore()
  store.counters = { keys: 1, peers: 1, ...counters }
  const readiness = { firstCopy: { lostSources: [], ...firstCopy }, readyWhenCutOff, contact: {} }
  const data = {
    wasLast: () => wasLast,
    damagedFolder: () => undefined,
    expectedMembers: () => missing,
  }
  const completeness = new Completeness(store, readiness, data)
  const reason = async () => {
    const waiting = completeness.reasonAfterWaiting(new AbortController().signal)
    await vi.advanceTimersByTimeAsync(15_000)
    return waiting
  }
  return { completeness, data, readiness, reason, store }
}

test.each([
  ['damaged', (machine) => machine.damaged()],
  ['full', (machine) => machine.refused(performance.now())],
])('An export is refused if the store lost keys because it was %s', async (lack, lose) => {
  const { reason, store } = agentWith({ peers: 0 })
  lose(store.machine)
  expect(await reason()).toBe(lack)
})

test('An export waits a limited time for a lagging store to catch up', async () => {
  const { reason, store } = agentWith({ peersAhead: 1 })
  expect(await reason()).toBe('behind')
  setTimeout(() => store.counters.peersAhead--, 3_000)
  expect(await reason()).toBeUndefined()
})

test('An export names a lost source, rather than a lag, as the reason for its refusal', async () => {
  expect(await agentWith({ peersAhead: 1 }, { lostSources: ['b'] }).reason()).toBe('interrupted')
})

test('An export stops waiting for a lagging store when its client has gone', async () => {
  const { completeness } = agentWith({ peersAhead: 1 })
  const [aborter, ended] = [new AbortController(), vi.fn()]
  void completeness.reasonAfterWaiting(aborter.signal).then(ended)
  aborter.abort()
  await vi.advanceTimersByTimeAsync(100)
  expect(ended).toHaveBeenCalledWith('behind')
})

test('An agent names no folder to delete if no damaged folder was set aside', () => {
  expect(agentWith().completeness.explain('damaged').remedy).toBeUndefined()
})

test.each(['b/10.0.0.2:7946', '10.0.0.2:7946'])(
  'A lone agent names the saved member %s once, although its address is also in --join',
  (saved) => {
    const { completeness, data, readiness } = agentWith()
    data.knownMembers = () => [saved]
    readiness.unreached = ['10.0.0.2:7946']
    expect(completeness.explain('alone').incomplete).toBe(`it cannot reach ${saved}`)
  },
)

test.each([
  ['has all keys if it was the last member', undefined, {}],
  ['may lack keys if other members ran after it stopped', 'alone', { wasLast: false }],
  ['is still cut off if it misses two members', 'cut-off', { missing: ['b', 'c'] }],
  [
    'goes on alone with --ready-when-cut-off',
    undefined,
    { missing: ['b', 'c'], readyWhenCutOff: true },
  ],
  ['may lack keys if its store was removed', 'alone', { keys: 0 }],
  ['may lack keys if a member went away during the copy', 'interrupted', { lostSources: ['b'] }],
  ['may lack keys while it copies from a peer', 'behind', { peers: 1 }],
])('A restarted agent with an unfinished first copy %s', async (_, expected, situation) => {
  const { keys = 1, peers = 0, lostSources = [], wasLast = true } = situation
  const { reason } = agentWith(
    { keys, peers },
    { isIncomplete: true, lostSources },
    wasLast,
    situation,
  )
  expect(await reason()).toBe(expected)
})

test.each([
  ['counts as complete while it receives writes', {}, undefined],
  ['may lack keys if it is full', { isFull: true }, 'behind'],
  ['may lack keys if it has never caught up with that peer', { awaited: ['b'] }, 'behind'],
  ['may lack keys if it receives nothing', { idleMs: 20_000 }, 'behind'],
])('A store that stays behind a peer %s', async (_, evidence, expected) => {
  const { reason, store } = agentWith({ peersAhead: 1 })
  store.evidence = { awaited: [], idleMs: 100, ...evidence }
  expect(await reason()).toBe(expected)
})
