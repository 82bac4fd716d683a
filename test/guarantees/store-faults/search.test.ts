// @module-tag simulation
import { afterAll, beforeAll, expect, it } from 'vitest'
import { slowCases, variants } from '../../support/variants.ts'
import { type Builds, loadBuilds, loadMutant, type Mutation } from './builds.ts'
import { drawDeployPlan } from './conditional/deploys.ts'
import { drawConditionalPlan } from './conditional/plan.ts'
import { removeMounts } from './disk/mount.ts'
import { EXCUSED, GUARDED, STALE_COPY } from './pinned.ts'
import { drawPlan, type Fault } from './plan.ts'
import { runPlan } from './run.ts'

let builds: Builds
beforeAll(async () => {
  builds = await loadBuilds()
})
afterAll(removeMounts)

const believesPeers: Mutation = [
  'replica/long-absence.ts',
  'absent.length > this.countMissed(history)',
  'false',
]
const acceptsDeleted: Mutation = ['replica/state.ts', 'if (!isOver && isGone &&', 'if (false &&']
const answersEarly: Mutation = [
  'stores/native-store.ts',
  'await this.stored()',
  'this.stored().catch(() => {})',
]
const skipsSync: Mutation = ['storage/thread/rows.ts', 'synchronous = FULL', 'synchronous = OFF']

/** Faults that the search finds only after many seeds, and that only `--all` plants. */
const slowMutants = (cases: [string, Mutation, string][]) => it.for(slowCases(cases))

it.for<[string, Mutation, Fault, string]>(
  variants(
    ['believes a peer that has lost keys', believesPeers, 'lost-entries', 'lost'],
    ['accepts a value that it has seen deleted', acceptsDeleted, 'eviction', 'returned'],
    ['acknowledges a write before it is stored', answersEarly, 'damage', 'lost'],
    ['does not sync its writes', skipsSync, 'restart', 'lost'],
  ),
)('the fault search finds a violation in a store that %s', async ([, mutation, fault, kind]) => {
  const mutant = await loadMutant([mutation])
  const planOf = (seed: number) => drawPlan(seed, { versions: 'today', faults: [fault] })
  const finds = async (seed: number) =>
    (await runPlan(planOf(seed), mutant)).violations.some((each) => each.kind === kind)
  let seed = 1
  while (seed <= 200 && !(await finds(seed))) seed++
  expect(seed).toBeLessThanOrEqual(200)
  expect((await runPlan(planOf(seed), builds)).violations).toEqual([])
})

slowMutants([
  [
    'ignores the newer write in an answer',
    ['replica/conditions.ts', 'this.inbox.learn(peer, write)', "'settled'"],
    'stale',
  ],
  [
    'lets another member go first, and writes all the same',
    ['replica/conditions.ts', 'if (intent !== undefined) giveWay(intent, peer)', ''],
    'twice',
  ],
  [
    'reserves no turn for a client that has lost',
    ['replica/tickets.ts', 'MAX_RESERVED_MS = 512', 'MAX_RESERVED_MS = 0'],
    'starved',
  ],
])('the search with conditional writes finds a store that %s', async ([, mutation, kind]) => {
  const mutant = await loadMutant([mutation])
  const planOf = (seed: number) => drawConditionalPlan(seed, 'today')
  const finds = async (seed: number) =>
    (await runPlan(planOf(seed), mutant)).violations.some((each) => each.kind === kind)
  let seed = 1
  while (seed <= 50 && !(await finds(seed))) seed++
  expect(seed).toBeLessThanOrEqual(50)
  expect((await runPlan(planOf(seed), builds)).violations).toEqual([])
})

slowMutants([
  [
    'never drops a lost store',
    ['stores/follow-members.ts', 'touch.gossipForgot(member.name)', '{}'],
    'starved',
  ],
  [
    'takes a failure for the end of a store',
    ['stores/follow-members.ts', 'touch.failed(member.name)', 'touch.ended(member.name)'],
    'stale',
  ],
  [
    'forgets the other stores in a restart',
    ['replica/touch.ts', 'this.stored?.label === label', 'false'],
    'stale',
  ],
  [
    'ignores the crash watch',
    ['stores/follow-members.ts', 'list.internal.crashListeners.add(this.ended)', ''],
    'starved',
  ],
  [
    'does not let a peer speak for the stores that gossip has forgotten',
    ['replica/replica.ts', 'HEALING_MS = 10_000', 'HEALING_MS = Infinity'],
    'starved',
  ],
  [
    'lets another member go first, and writes all the same',
    ['replica/conditions.ts', 'if (intent !== undefined) giveWay(intent, peer)', ''],
    'twice',
  ],
])('the search with deploys finds a store that %s', async ([, mutation, kind]) => {
  const mutant = await loadMutant([mutation])
  const planOf = (seed: number) => drawDeployPlan(seed, 'today')
  const finds = async (seed: number) =>
    (await runPlan(planOf(seed), mutant)).violations.some((each) => each.kind === kind)
  let seed = 1
  while (seed <= 50 && !(await finds(seed))) seed++
  expect(seed).toBeLessThanOrEqual(50)
  expect((await runPlan(planOf(seed), builds)).violations).toEqual([])
})

it.for(Object.entries(EXCUSED))(
  'the checker reports the known limitation "%s", and no violation, for the faults that are known to trigger it',
  async ([excuse, plan]) => {
    const { excuses, violations } = await runPlan(plan, builds)
    expect(violations).toEqual([])
    expect(excuses).toContain(excuse)
  },
)

it.for(Object.entries(GUARDED))(
  'the checker finds neither a violation nor a known limitation if %s',
  async ([, plan]) => {
    expect(await runPlan(plan, builds)).toMatchObject({ violations: [], excuses: [] })
  },
)

it('a new member does not bring back a key whose deletion is in the history that it has copied', async () => {
  expect((await runPlan(STALE_COPY, builds)).violations).toEqual([])
})

it('the fault search replays a seed exactly, with or without a trace', async () => {
  const plan = drawPlan(7)
  const traced = await runPlan(plan, builds, 'details')
  expect((await runPlan(plan, builds)).steps).toBe(traced.steps)
  expect((await runPlan(plan, builds, 'details')).trace).toEqual(traced.trace)
})

it('two new members do not take their copies for complete if the source died in the middle of a leaf', async () => {
  expect((await runPlan(drawPlan(208_200_129), builds)).violations).toEqual([])
})

it.for([
  ['second hand', 20_821_244, true],
  ['late fetch', 208_205_494, false],
] as const)(
  'the checker reports only the known limitation "%s" for the seed that found it',
  async ([excuse, seed, hasSlowLines]) => {
    const outcome = await runPlan(drawPlan(seed, { hasSlowLines }), builds)
    expect(outcome).toMatchObject({ violations: [], excuses: [excuse] })
  },
)
