import { channel } from 'node:diagnostics_channel'
import type { MemberlistStats } from '@hearsay/memberlist'
import { afterEach, describe, expect, test } from 'vitest'
import { historySchema } from '../../src/contract/live-schemas.ts'
import { MetricHistory } from '../../src/daemon/metrics/history.ts'
import { FakeMemberlist, memberOf } from '../fakes/fake-memberlist.ts'
import { fakeNow } from '../fakes/fake-now.ts'

const histories: MetricHistory[] = []
afterEach(() => {
  for (const history of histories.splice(0)) history[Symbol.dispose]()
})

const start = Date.UTC(2026, 0, 2) / 1_000

/** A member whose counters the test sets. */
class CountingMemberlist extends FakeMemberlist {
  readonly counters = { packetsReceived: 0, packetsSent: 0, bytesReceived: 0, bytesSent: 0 }

  override stats(): MemberlistStats {
    const stats = super.stats()
    return {
      ...stats,
      protocol: { ...stats.protocol, ...this.counters, probesFailed: 0 },
      streams: { ...stats.streams, bytesReceived: 0, bytesSent: this.counters.bytesSent },
    }
  }
}

function historyOf() {
  const list = new CountingMemberlist([memberOf('b'), memberOf('c', { state: 'left' })])
  const stored = { keys: 0, bytes: 0 }
  const clock = { now: start * 1_000 }
  fakeNow(Date, () => clock.now)
  const history = new MetricHistory({ list, store: { stats: () => stored } })
  histories.push(history)
  const sample = (count = 1) => {
    for (let done = 0; done < count; done++) {
      clock.now += 1_000
      history.sample()
    }
  }
  return { clock, history, list, sample, stored }
}

const probed = (member: string, roundTripMs: number) =>
  channel('hearsay:memberlist:probe').publish({ member, to: 'b', roundTripMs })

describe('The metric history', () => {
  test('begins with all columns present and empty', () => {
    const { history } = historyOf()
    const json = historySchema.parse(history.json())
    expect(json.intervalMs).toBe(1_000)
    expect(Object.values(json.columns).every((column) => column.length === 0)).toBe(true)
  })

  test('records the increase of each counter in the interval, and the current value of each gauge', () => {
    const { history, list, sample, stored } = historyOf()
    list.counters.packetsSent = 5
    list.counters.bytesSent = 100
    stored.keys = 3
    stored.bytes = 30
    sample()
    list.counters.packetsSent = 7
    sample()
    const { columns } = historySchema.parse(history.json())
    expect(columns).toMatchObject({
      time: [start + 1, start + 2],
      packetsIn: [0, 0],
      packetsOut: [5, 2],
      bytesOut: [200, 0],
      queue: [3, 3],
      health: [3, 3],
      members: [2, 2],
      kvKeys: [3, 3],
      kvBytes: [30, 30],
    })
  })

  test('records the median round trip of the answered probes, or null if there were none', () => {
    const { history, sample } = historyOf()
    for (const roundTripMs of [9, 1, 3]) probed('self', roundTripMs)
    probed('another member of this process', 1_000)
    sample()
    sample()
    for (const roundTripMs of [1, 2]) probed('self', roundTripMs)
    sample()
    expect(history.json().columns.roundTripMs).toEqual([3, null, 1.5])
  })

  test('counts the suspicions and failures in each interval', () => {
    const { history, list, sample } = historyOf()
    list.tell({ type: 'suspect', member: memberOf('b'), from: 'c' })
    list.tell({ type: 'suspect', member: memberOf('d'), from: 'c' })
    list.tell({ type: 'fail', member: memberOf('b'), from: 'c' })
    sample()
    sample()
    expect(history.json().columns).toMatchObject({ suspicions: [2, 0], failures: [1, 0] })
  })

  test('keeps only the last 15 minutes', () => {
    const { history, sample } = historyOf()
    sample(1_000)
    const { time, members } = history.json().columns
    expect(time).toHaveLength(900)
    expect(members).toHaveLength(900)
    expect([time.at(0), time.at(-1)]).toEqual([start + 101, start + 1_000])
  })

  test('returns only the rows after a given time', () => {
    const { history, sample } = historyOf()
    sample(5)
    expect(history.json(start + 3).columns.time).toEqual([start + 4, start + 5])
    expect(history.json(start + 5).columns.time).toEqual([])
  })

  test('starts over when the clock is set back, and returns the new rows even to a client that has seen later timestamps', () => {
    const { clock, history, sample } = historyOf()
    sample(3)
    clock.now -= 3_600_000
    sample()
    const { time } = history.json(start + 3).columns
    expect(time).toEqual([start - 3_596])
  })

  test('stops sampling when it is disposed of', () => {
    const { history, sample } = historyOf()
    history[Symbol.dispose]()
    probed('self', 5)
    sample()
    expect(history.json().columns.roundTripMs).toEqual([null])
  })
})
