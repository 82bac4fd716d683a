import { describe, expect, it } from 'vitest'
import { excuseForVacancy } from './checkers/locks.ts'
import { Excuses } from './excuses.ts'
import { Outage } from './outages.ts'

describe('a second holder', () => {
  function excuseOf({ stores = ['default', 'named'], isCut = true, cutUntil = 20_000 }) {
    const replicas = stores.map((store, index) => ({ id: `p${index}`, store }))
    const excuses = new Excuses({ replicas, on: () => undefined })
    const outage = Object.assign(new Outage(0), { until: cutUntil })
    if (isCut) outage.cut.add(...replicas)
    excuses.outages.all.push(outage)
    return excuses.forHolders(...replicas.map((replica) => ({ replica, grantedAt: 10_000 })))
  }

  it('is excused if it uses another store, whose processes a cut has kept from the first holder', () => {
    expect(excuseOf({})).toBe('storesApart')
  })

  it.for([
    ['both use the default store', { stores: ['default', 'default'] }],
    ['both use the coordinator', { stores: ['named', 'named'] }],
    ['the outage has cut no route between the stores', { isCut: false }],
    ['the cut had ended before the grants', { cutUntil: 9_000 }],
  ])('is not excused if %s', ([, difference]) => {
    expect(excuseOf(difference)).toBeUndefined()
  })
})

describe('an unused lock beside a process that works in steps', () => {
  function excuseOf({ stepMs = 12_000, name = 'lock:invoice', isBehind = true }) {
    const node = { use: () => ({ leases: { held: [{ held: { name } }] }, isBehind }) }
    return excuseForVacancy({ onlyBlocked: { process: { node } }, troubles: [{ stepMs }] }, 17_000)
  }

  it('is excused while that process has the lock and fetches writes', () => {
    expect(excuseOf({})).toBe('lockHeldWhileFetching')
  })

  it('is excused for four steps if they take less than 10 s', () => {
    expect(excuseOf({ stepMs: 4_250 })).toBe('lockHeldWhileFetching')
  })

  it.for([
    ['it has been unused for more than four steps of under 10 s', { stepMs: 4_200 }],
    ['the process holds only another lock', { name: 'lock:batch' }],
    ['the process has nothing to fetch', { isBehind: false }],
  ])('is not excused if %s', ([, difference]) => {
    expect(excuseOf(difference)).toBeUndefined()
  })
})
