import { describe, expect, it } from 'vitest'
import { eventDetail, filterEvents, ndjson, withoutRepeats } from '../../src/logic/event-filter.ts'
import { mergeHistory } from '../../src/logic/history.ts'
import { foldersBelow } from '../../src/logic/key-list.ts'
import { newerSpread, summarizeSpread } from '../../src/logic/spread.ts'

const now = '2026-01-01T00:00:00.000Z'

describe('the search for folders', () => {
  const entry = (key: string) => ({ key, version: '1', origin: 'n', bytes: 1, modifiedAt: now })
  const search = (keys: string[], limit: number, prefix = '') =>
    foldersBelow(prefix, limit, (after = '') => {
      const rest = keys.filter((key) => key.startsWith(prefix) && key > after)
      const next = rest.length > 2 ? rest[1] : undefined
      return Promise.resolve({ entries: rest.slice(0, 2).map(entry), next })
    })
  const large = Array.from('abcdefghijkl', (letter) => `app/${letter}`)
  const keys = [...large, 'flags/x', 'jobs/1/state', 'plain', 'users/7']

  it('finds all folders without reading every key in them', async () => {
    const names = ['app/', 'flags/', 'jobs/', 'users/']
    expect(await search(keys, 4)).toEqual({ names, mayHaveMore: false })
    expect(await search(keys, 4, 'jobs/')).toEqual({ names: ['jobs/1/'], mayHaveMore: false })
  })

  it('reports that there may be more when it reaches the folder limit', async () => {
    expect(await search(keys, 3)).toEqual({ names: ['app/', 'flags/', 'jobs/'], mayHaveMore: true })
  })

  it('reports that there may be more when it reaches the page limit without finding a folder', async () => {
    expect(await search([...'abcdefg', 'z/1'], 2)).toEqual({ names: [], mayHaveMore: true })
  })
})

describe('mergeHistory', () => {
  const history = (time: number[], queue: (number | null)[]) => ({
    intervalMs: 1_000,
    columns: { time, queue },
  })

  it('appends new rows without duplicates, and drops rows older than 15 minutes', () => {
    const merged = mergeHistory(history([1, 2], [5, 6]), history([2, 3], [6, 7]))
    expect(merged.columns).toEqual({ time: [1, 2, 3], queue: [5, 6, 7] })
    expect(mergeHistory(merged, history([903], [1])).columns.time).toEqual([903])
  })

  it('discards the old rows when the sampling interval changes, and fills missing values with null', () => {
    const other = { ...history([9], [1]), intervalMs: 5_000 }
    expect(mergeHistory(history([1], [5]), other)).toBe(other)
    const more = { intervalMs: 1_000, columns: { time: [2], kvKeys: [4] } }
    expect(mergeHistory(history([1], [5]), more).columns).toEqual({
      time: [1, 2],
      queue: [5, null],
      kvKeys: [null, 4],
    })
  })
})

describe("the report on a write's propagation", () => {
  const spread = (afterMs: Record<string, number>, missing: string[] = []) => ({
    version: 'v',
    key: 'k',
    missing,
    members: Object.entries(afterMs).map(([name, ms]) => ({ name, afterMs: ms })),
  })

  it('lists members in the order in which they received the write', () => {
    const summary = summarizeSpread(spread({ b: 30, a: 10, c: 20 }, ['d']))
    expect(summary).toMatchObject({ reached: 3, total: 4, halfMs: 20, lastMs: 30 })
    expect(summary.order.map(({ name }) => name)).toEqual(['a', 'c', 'b'])
  })

  it('is not replaced by a report that arrives later but lists fewer members', () => {
    const late = spread({ a: 1 })
    const full = spread({ a: 1, b: 2 })
    expect(newerSpread(full, late)).toBe(full)
    expect(newerSpread(late, full).members).toHaveLength(2)
  })
})

describe('the event list', () => {
  const listed = (event: object, id: number) => {
    const whole = { time: now, event: 'x', ...event }
    return { id, event: whole, json: JSON.stringify(whole) }
  }
  const events = [
    listed({ event: 'fail', member: { name: 'db-1' }, from: 'api-1' }, 1),
    listed({ event: 'message', bytes: 'aGVsbG8=', via: 'packet' }, 2),
    listed({ event: 'warning', code: 'label', text: 'Another label.' }, 3),
    listed({ event: 'pause', pausedMs: 681.7110839999987 }, 4),
  ]

  it('filters by kind and by all search words', () => {
    const textOf = (event) => `${event.member?.name} by ${event.from}`
    expect(filterEvents(events, new Set(['fail']), '', textOf)).toHaveLength(1)
    expect(filterEvents(events, new Set(), 'DB-1 api', textOf)).toHaveLength(1)
    expect(filterEvents(events, new Set(['message']), 'db', textOf)).toEqual([])
  })

  it("formats each event's details as one line", () => {
    expect(events.map(({ event }) => eventDetail(event))).toEqual([
      'from api-1',
      'hello',
      'label: Another label.',
      'pausedMs 681.71',
    ])
  })

  it('shows which fields of an updated member changed', () => {
    const member = (port: number, text: string) => {
      return { host: '10.0.0.5', port, meta: { text }, protocol: { current: 2 } }
    }
    const changed = (previous: object, now: object) =>
      eventDetail(listed({ event: 'update', member: now, previous }, 1).event)
    expect(changed(member(7946, 'blue'), member(7946, 'green'))).toBe('green')
    expect(changed(member(7946, 'blue'), member(7950, 'blue'))).toBe('10.0.0.5:7950')
  })

  it('keeps only the last of consecutive health events', () => {
    const listed = ['fail', 'health', 'health', 'alive', 'health'].map((event, id) => {
      return { id, event: { event, time: now }, json: '' }
    })
    expect(withoutRepeats(listed).map(({ id }) => id)).toEqual([0, 2, 3, 4])
  })

  it('exports the original JSON, one event per line', () => {
    expect(ndjson(events).trim().split('\n')).toEqual(events.map(({ json }) => json))
  })
})
