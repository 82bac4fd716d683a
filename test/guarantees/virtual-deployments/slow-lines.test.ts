// @module-tag simulation
import { describe, expect, it, vi } from 'vitest'
import { locks } from './checkers/locks.ts'
import { drawSlowLinePlan } from './draw-slow-line-plan.ts'
import { Fleet } from './fleet.ts'
import { plainPlan } from './plain-plan.ts'
import { runSeed } from './run.ts'

it.for([
  [2, 'default'],
  [4, 'named'],
  [5, 'default'],
  [60, 'named'],
  [20_820_014, 'default'],
  [20_820_070, 'named'],
])(
  'bulk data on slow lines breaks no guarantee with seed %i, on the %s store',
  async ([seed, store]) => {
    expect((await runSeed(seed, drawSlowLinePlan(seed, store))).violations).toEqual([])
  },
)

describe('the lock checker, when a call overtakes one that was made a second earlier,', () => {
  /** The only line leads from `owner` to the others, and carries 100 bytes a millisecond. */
  function judge(owner, backlogBytes) {
    const line = { hasBacklog: true, kbitPerSecond: 800, flows: [{ bytes: backlogBytes }] }
    const fleet = new Fleet(1, plainPlan)
    const replica = (id, lock) => ({
      id,
      state: 'running',
      stall: { until: 0 },
      process: { machine: { index: id }, runtime: { clock: { after: vi.fn() } } },
      cluster: { lock },
    })
    const lease = { signal: new AbortController().signal, token: 1n }
    const first = replica('first', () => new Promise(() => undefined))
    const second = replica('second', (_name, work) => work(lease))
    fleet.replicas.push(first, second)
    fleet.convergedAt = 1
    fleet.world.network.lineOf = (from) => (from === owner ? line : undefined)
    const verdicts = []
    const note = (verdict) => verdicts.push(verdict)
    locks({ fleet, fail: note, excuses: { use: note }, draws: fleet.draws })
    fleet.emit('woke', first)
    vi.spyOn(fleet, 'now', 'get').mockReturnValue(1_000)
    fleet.emit('woke', second)
    return verdicts
  }

  const failure = 'second overtook first, which had asked 1000 ms before'

  it("counts an excuse if the first caller's line had a backlog of a second", () => {
    expect(judge('first', 100_000)).toEqual(['overtakenOnFullLine'])
  })

  it('fails if that backlog was shorter', () => {
    expect(judge('first', 90_000)).toEqual([failure])
  })

  it('fails if the backlog was on the line of another process', () => {
    expect(judge('second', 100_000)).toEqual([failure])
  })
})
