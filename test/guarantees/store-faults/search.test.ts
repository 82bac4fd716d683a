// @module-tag simulation
import { beforeAll, expect, it } from 'vitest'
import { type Builds, loadBuilds } from './builds.ts'
import { EXCUSED, GUARDED, STALE_COPY } from './pinned.ts'
import { drawPlan, type Fault } from './plan.ts'
import { runPlan } from './run.ts'

let builds: Builds
let pinnedBuilds: Builds
beforeAll(async () => {
  builds = await loadBuilds('cca3fab')
  pinnedBuilds = await loadBuilds('4e2352d')
})

async function firstLoss(fault: Fault) {
  for (let seed = 1; seed <= 500; seed++) {
    const plan = drawPlan(seed, { versions: 'release', faults: [fault] })
    const { violations } = await runPlan(plan, builds)
    if (violations.some(({ kind }) => kind === 'lost')) return runPlan(plan, builds, 'on')
  }
  return undefined
}

it.for([
  ['is killed while it repairs its files', 'damage', /stops \(.*\) at: .*(entries|confirmed)/],
  ['has a clock that is ahead', 'clock', /clock . aheadMs=[1-9]/],
  [
    'copies from a member that restarts empty',
    'mid-copy',
    /stops \(kill\) at: (differences|lack|missing)/,
  ],
] as const)(
  'the fault search finds that release 0.6 loses keys at a healthy member if another member %s',
  async ([, fault, cause]) => {
    const trace = (await firstLoss(fault))?.trace.join('\n')
    expect(trace).toMatch(cause)
    expect(trace).toMatch(/ (.) gets from .: deleted .*\n(.* \1 holds .*\n)+.*VIOLATION lost: \1 /)
  },
)

it.for(Object.entries(EXCUSED))(
  'the checker reports the known limitation "%s", and no violation, for the faults that are known to trigger it',
  async ([excuse, plan]) => {
    const { excuses, violations } = await runPlan(plan, pinnedBuilds)
    expect(violations).toEqual([])
    expect(excuses).toContain(excuse)
  },
)

it.for(Object.entries(GUARDED))(
  'the checker finds neither a violation nor a known limitation if %s',
  async ([, plan]) => {
    expect(await runPlan(plan, pinnedBuilds)).toMatchObject({ violations: [], excuses: [] })
  },
)

it('the checker finds that a new member brings back a deleted key in release 0.7, but not in the current release', async () => {
  const { violations } = await runPlan(STALE_COPY.release, pinnedBuilds)
  expect(violations.at(0)?.kind).toBe('returned')
  expect((await runPlan(STALE_COPY.today, pinnedBuilds)).violations).toEqual([])
})

it('the fault search replays a seed exactly, with or without a trace', async () => {
  const plan = drawPlan(7)
  const traced = await runPlan(plan, builds, 'details')
  expect((await runPlan(plan, builds)).steps).toBe(traced.steps)
  expect((await runPlan(plan, builds, 'details')).trace).toEqual(traced.trace)
})

it('two new members do not take their copies for complete if the source died in the middle of a leaf', async () => {
  expect((await runPlan(drawPlan(208_200_129), pinnedBuilds)).violations).toEqual([])
})

it.for([
  ['refused deletion', 208_211_897, false],
  ['second hand', 20_821_244, true],
] as const)(
  'the checker reports only the known limitation "%s" for the seed that found it',
  async ([excuse, seed, hasSlowLines]) => {
    const outcome = await runPlan(drawPlan(seed, { hasSlowLines }), pinnedBuilds)
    expect(outcome).toMatchObject({ violations: [], excuses: [excuse] })
  },
)
