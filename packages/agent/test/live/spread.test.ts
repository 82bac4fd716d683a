import type { Spread } from '@hearsay/kv'
import { afterEach, describe, expect, test } from 'vitest'
import { spreadSchema } from '../../src/contract/live-schemas.ts'
import { eventSchema } from '../../src/contract/schemas.ts'
import { EventLog } from '../../src/daemon/events/event-log.ts'
import { SpreadEvents, spreadJson } from '../../src/daemon/metrics/spread.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { FakeStore } from '../fakes/fake-store.ts'

const speaks = { map: true, links: undefined }
const list = new FakeMemberlist([
  memberOf('b', { speaks }),
  memberOf('c', { state: 'suspect', speaks }),
  memberOf('d', { state: 'left', speaks }),
  memberOf('go'),
])
const failures = { replicas: [] }
const spreadOf = (version: string, ...names: readonly string[]): Spread => ({
  version,
  key: 'k',
  startedAt: Date.UTC(2026, 0, 2),
  expected: 2,
  members: names.map((name, index) => ({ name, afterMs: index + 0.5 })),
})

const open: SpreadEvents[] = []
afterEach(() => {
  for (const events of open.splice(0)) events[Symbol.dispose]()
})

function spreadEvents() {
  const store = new FakeStore()
  const events = new EventLog()
  const spreads = new SpreadEvents({ store, list, failures, events })
  open.push(spreads)
  const told = () => events.after('0').events.map(({ json }) => eventSchema.parse(JSON.parse(json)))
  return { spreads, store, told }
}

describe('The propagation report of a traced write', () => {
  test('lists which members have received the write and how quickly, and which have not', () => {
    const json = spreadJson(spreadOf('v1', 'c'), { list, failures })
    expect(spreadSchema.parse(json)).toEqual({
      version: 'v1',
      key: 'k',
      startedAt: '2026-01-02T00:00:00.000Z',
      expected: 2,
      members: [{ name: 'c', afterMs: 0.5 }],
      missing: ['b'],
    })
  })

  test('lists failed members as missing, even after gossip has forgotten them', () => {
    const withFailed = new FakeMemberlist([memberOf('b', { speaks, state: 'failed' })])
    const replicas = { list: withFailed, failures: { replicas: ['b', 'long-gone'] } }
    expect(spreadJson(spreadOf('v1'), replicas).missing).toEqual(['b', 'long-gone'])
  })

  test('is emitted once for several updates that arrive together', () => {
    const { spreads, store, told } = spreadEvents()
    store.emit('spread', spreadOf('v1', 'b'))
    store.emit('spread', spreadOf('v2', 'b'))
    store.emit('spread', spreadOf('v1', 'b', 'c'))
    expect(told()).toEqual([])
    spreads.flush()
    spreads.flush()
    expect(told()).toMatchObject([
      { event: 'spread', version: 'v1', members: [{ name: 'b' }, { name: 'c' }], missing: [] },
      { event: 'spread', version: 'v2', members: [{ name: 'b' }], missing: ['c'] },
    ])
  })

  test('is emitted for at most 16 writes at a time', () => {
    const { spreads, store, told } = spreadEvents()
    for (let number = 0; number < 100; number++) store.emit('spread', spreadOf(`v${number}`, 'b'))
    spreads.flush()
    expect(told()).toHaveLength(16)
    store.emit('spread', spreadOf('later', 'b'))
    spreads.flush()
    expect(told()).toHaveLength(17)
  })

  test('is no longer emitted after the agent has stopped', () => {
    const { spreads, store, told } = spreadEvents()
    store.emit('spread', spreadOf('v1', 'b'))
    spreads[Symbol.dispose]()
    store.emit('spread', spreadOf('v2', 'b'))
    spreads.flush()
    expect(told()).toEqual([])
  })
})
