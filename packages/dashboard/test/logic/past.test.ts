import { describe, expect, it } from 'vitest'
import type { Changes, View } from '../../src/api/types.ts'
import { Past } from '../../src/logic/past.ts'

const now = Date.UTC(2026, 0, 2, 6, 30)
const ago = (ms: number): string => new Date(now - ms).toISOString()
type Change = Changes['changes'][number]
const change = (ms: number, observer: string, state: Change['state'], by?: string): Change => {
  return { time: ago(ms), observer, member: 'd', state, by }
}

function pastOf(sees: View['sees'], ...changes: Change[]): Past {
  const members = ['a', 'b', 'c', 'd']
  const startedAt = ago(20_000)
  return new Past({ members, sees, roundTrips: {}, verdicts: [] }, { startedAt, changes }, now)
}

const failed = (sinceMs: number) => ({ d: { state: 'failed' as const, sinceMs } })

describe("a member's timeline", () => {
  it('changes from healthy to suspected at the first suspicion, and to failed once a majority of members sees the failure', () => {
    const past = pastOf(
      { a: failed(5_000), b: failed(4_000), c: failed(3_000) },
      change(9_000, 'a', 'suspect', 'b'),
      change(5_000, 'a', 'failed'),
      change(4_000, 'b', 'failed'),
      change(3_000, 'c', 'failed'),
    )
    const bands = past.bands('d', now - 60_000, now)
    expect(bands.map(({ from, kind }) => [kind, now - from])).toEqual([
      ['heard', 60_000],
      ['doubted', 9_000],
      ['lost', 4_000],
    ])
    expect(past.lastDoubt('d')).toMatchObject({ at: now - 9_000, by: 'b' })
  })

  it('counts each failure once, however many members reported it', () => {
    const twice = (observer: string) => [
      change(9_000, observer, 'failed'),
      change(7_000, observer, 'alive'),
      change(5_000, observer, 'failed'),
    ]
    expect(pastOf({ a: {}, b: {} }, ...twice('a'), ...twice('b')).failures('d')).toBe(2)
  })

  it('is kept after the member is removed, and its last incident ends at the time of the failure', () => {
    const past = pastOf({ a: {} }, { ...change(5_000, 'a', 'failed'), member: 'replaced' })
    expect([past.members, past.failures('replaced')]).toEqual([['replaced'], 1])
    expect(past.lastDoubt('replaced')?.until).toBe(now - 5_000)
  })

  it('shows an incident as lasting from the first suspicion until the member is alive again', () => {
    const past = pastOf(
      { a: {} },
      change(9_000, 'a', 'suspect', 'b'),
      change(5_000, 'a', 'failed'),
      change(2_000, 'a', 'alive'),
    )
    expect(past.lastDoubt('d')).toEqual({ at: now - 9_000, by: 'b', until: now - 2_000 })
  })

  it("can show one chosen observer's view of the member instead of the majority's view", () => {
    const view: View = {
      members: ['a', 'b', 'c', 'd'],
      sees: { a: failed(5_000), b: {}, c: {} },
      roundTrips: {},
      verdicts: [],
    }
    const kindBy = (eyes?: string) =>
      new Past(view, { startedAt: ago(20_000), changes: [] }, now, eyes)
        .bands('d', now - 1, now)
        .map(({ kind }) => kind)
    expect([kindBy(), kindBy('a'), kindBy('b')]).toEqual([['doubted'], ['lost'], ['heard']])
  })

  it('shows a failure that began more than an hour ago', () => {
    const past = pastOf({ a: failed(9_000_000), b: failed(9_000_000) })
    expect(past.bands('d', now - 60_000, now)).toMatchObject([{ kind: 'lost' }])
    expect(past.seen('a', 'd', now - 9_500_000)).toBe('alive')
  })

  it('begins when the member joined', () => {
    const past = pastOf({ a: {}, b: {} }, change(8_000, 'a', 'alive'), change(8_000, 'b', 'alive'))
    expect(past.bands('d', now - 60_000, now).map(({ kind }) => kind)).toEqual(['absent', 'heard'])
  })

  it('ignores state changes recorded by a member that no longer sends reports', () => {
    const past = pastOf({ a: {}, b: {} }, change(8_000, 'c', 'failed'))
    expect(past.bands('d', now - 60_000, now)).toMatchObject([{ kind: 'heard' }])
  })

  describe('(when most members record no history)', () => {
    // Only `a` is an agent.
    const sees = { a: {}, b: {}, c: {}, d: {} }
    const kindsOf = (past: Past, member: string): string[] =>
      past.bands(member, now - 60_000, now).map(({ kind }) => kind)

    it('begins when the member joined', () => {
      const past = pastOf(sees, change(8_000, 'a', 'alive'))
      expect(kindsOf(past, 'd')).toEqual(['absent', 'heard'])
    })

    it('keeps a recorded failure after the member is back', () => {
      const past = pastOf(sees, change(9_000, 'a', 'failed'), change(5_000, 'a', 'alive'))
      expect(kindsOf(past, 'd')).toEqual(['heard', 'lost', 'heard'])
      expect(past.seen('b', 'd', now - 8_000)).toBe('unknown')
    })

    it('begins when the agent started, if the member is the agent itself', () => {
      const past = pastOf(sees, change(8_000, 'a', 'alive'))
      expect(kindsOf(past, 'a')).toEqual(['heard'])
      expect(past.bands('a', now - 60_000, now)[0]?.from).toBe(now - 20_000)
    })
  })
})
