import { beforeEach, describe, expect, it } from 'vitest'
import type { Lag } from '../src/node/lag.ts'
import type { Membership } from '../src/node/membership.ts'
import { Roster } from '../src/node/view.ts'

describe('who may own something', () => {
  let lag: { isStuck: boolean; changed: () => void }
  let entries: Map<string, unknown>
  let roster: Roster
  let membership: { isOpen: boolean }
  const others = ['b', 'c'].map((name) => ({ name, linkPort: 1, isStuck: false }))

  /** This process is a; it came last. */
  beforeEach(() => {
    lag = { isStuck: false, changed: () => undefined }
    entries = new Map([
      ['b ready', 2],
      ['c ready', 1],
    ])
    const self = { name: 'a' }
    membership = Object.assign({ isOpen: true }, { self, others, isStuck: () => false })
    roster = new Roster(
      {
        membership: membership as unknown as Membership,
        lag: lag as Lag,
        minimum: 1,
        get: (member, id) => entries.get(`${member} ${id}`),
        set: (id, value) => entries.set(`a ${id}`, value),
      },
      () => undefined,
    )
    roster.enter()
  })

  it('is each that has joined, in the order in which they came', () => {
    expect(roster.candidates(undefined)).toEqual(['a', 'b', 'c'])
    expect(roster.order).toEqual(['c', 'b', 'a'])
  })

  it('is not who stood still, from the first look on, and is told when that is over', async () => {
    const balanced = (): Promise<readonly string[]> =>
      new Promise((resolve) => roster.on('rebalance', () => resolve(roster.candidates(undefined))))
    lag.isStuck = true
    expect(roster.candidates(undefined)).toEqual(['b', 'c'])
    expect(await balanced()).toEqual(['b', 'c'])
    lag.isStuck = false
    lag.changed()
    expect(await balanced()).toEqual(['a', 'b', 'c'])
  })

  it('is nobody before there is a member, also when the main thread was blocked by then', async () => {
    const told: string[] = []
    for (const event of ['change', 'rebalance'] as const) roster.on(event, () => told.push(event))
    membership.isOpen = false
    lag.changed()
    await new Promise((resolve) => setImmediate(resolve))
    expect(told).toEqual([])
    membership.isOpen = true
    lag.changed()
    await new Promise((resolve) => setImmediate(resolve))
    expect(told).toEqual(['change', 'rebalance'])
  })

  it('is remembered only for what somebody handles, since other names may be any number', () => {
    expect(roster.candidates('edit')).toEqual([])
    entries.set('b handles:edit', true)
    expect(roster.candidates('edit')).toEqual(['b'])
    entries.set('c handles:edit', true)
    expect(roster.candidates('edit')).toEqual(['b'])
  })

  it('is not who is about to end, unless all are', () => {
    roster.retire()
    roster.changed()
    expect(roster.candidates(undefined)).toEqual(['b', 'c'])
    for (const name of ['b', 'c']) entries.set(`${name} ends`, true)
    roster.changed()
    expect(roster.candidates(undefined)).toEqual(['a', 'b', 'c'])
  })
})
