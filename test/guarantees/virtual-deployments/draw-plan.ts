import { Generator } from '@hearsay/virtual'
import { changes } from './changes.ts'
import { featureCheckers, leaseCheckers, liveCheckers } from './checkers/all.ts'
import { faults } from './faults.ts'
import { withHostEpisodes } from './host-episodes.ts'
import { DEFAULT_LEASE_MS, type Episode, type Plan, SHORTEST_LEASE_MS } from './plan.ts'
import { stalls } from './stalls.ts'
import { withVerdictEpisode } from './verdict-episode.ts'
import { withWorkerEpisode } from './worker-episode.ts'

/** Every so many seeds have 30 processes. One of them costs as much as 30 others. */
const LARGE_EVERY = 100
const LARGE = 30

const LEASES_MS = [[SHORTEST_LEASE_MS], [30_000], [60_000], [DEFAULT_LEASE_MS, 20_000]]

/**
 * Every tenth seed has one of these. Waits have a limit only while one thing goes wrong, and a mix of
 * faults seldom has that.
 */
const themes: readonly ((draws: Generator) => Partial<Plan>)[] = [
  (draws) => ({
    ...withoutMinimum(draws.pick([2, 3, 3, 4])),
    episodes: oneByOne(draws.pick(['one blocked thread', 'long steps']), 'long steps'),
  }),
  (draws) => ({
    ...withoutMinimum(draws.pick([2, 2, 3])),
    leasesMs: [60_000],
    episodes: oneByOne('long steps'),
  }),
  (draws) => ({ ...withoutMinimum(draws.pick([2, 5, 5])), episodes: oneByOne('isolation') }),
]

function oneByOne(...names: string[]): Episode[] {
  return names.map((name) => ({ faults: [name] }))
}

function withoutMinimum(size: number): Partial<Plan> {
  return { size, most: size + 1, minimum: 1 }
}

export function drawPlan(seed: number): Plan {
  const draws = new Generator(seed, 'plan')
  const plan = drawMix(seed, draws)
  if (seed % 10 === 5) return { ...plan, ...draws.pick(themes)(draws) }
  const mixed = withWorkerEpisode(seed, withHostEpisodes(seed, plan))
  return withVerdictEpisode(seed, mixed)
}

function drawMix(seed: number, draws: Generator): Plan {
  const isLarge = seed % LARGE_EVERY === 0
  const size = isLarge ? LARGE : draws.pick([1, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 7])
  const hasMinimum = size > 1 && draws.chance(0.35)
  const most = size + (hasMinimum ? draws.whole(0, 1) : Math.min(size + 1, 3))
  const store = draws.chance(0.4) ? 'named' : 'default'
  const drawFault = (): string => draws.pick(Object.keys(draws.chance(0.3) ? stalls : faults))
  const drawEpisode = (): Episode => {
    const count = draws.pick([0, 0, 1, 1, 1, 1, 2, 2, 3])
    const drawn = Array.from({ length: count }, drawFault)
    // Replacing 30 processes one by one takes long, and shows nothing that seven do not.
    const change = draws.pick(Object.keys(changes).filter((each) => !isLarge || !isDeploy(each)))
    return draws.chance(count === 0 ? 0.9 : 0.5) ? { change, faults: drawn } : { faults: drawn }
  }
  return {
    size,
    most,
    minimum: hasMinimum ? Math.floor(most / 2) + 1 : 1,
    store,
    leasesMs: draws.chance(0.3) ? draws.pick(LEASES_MS) : [DEFAULT_LEASE_MS],
    roundTripMs: draws.pick([0, 0, 0, 0, 10, 80, 300]),
    dnsLagMs: draws.pick([0, 0, 0, 2_000, 10_000]),
    dnsOutageMs: draws.chance(0.06) ? draws.pick([5_000, 20_000, 70_000]) : 0,
    hasKey: draws.chance(0.1),
    hasWrongClocks: draws.chance(0.3),
    keeps: draws.pick(['nothing', 'nothing', 'name', 'name and address'] as const),
    // A load that is always on hides what happens on idle links, and costs time.
    checkers: [
      ...Object.keys(leaseCheckers),
      ...Object.keys(featureCheckers).filter(() => draws.chance(0.4)),
      ...(seed % 3 === 0 ? Object.keys(liveCheckers) : []),
      'health',
    ],
    episodes: Array.from({ length: isLarge ? 1 : draws.pick([1, 1, 2]) }, drawEpisode),
  }
}

function isDeploy(change: string): boolean {
  return change.endsWith('deploy') || change === 'scaling'
}
