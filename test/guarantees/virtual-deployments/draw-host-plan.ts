// Draws the plans of `npm run deployments -- --hosts`, in which whole hosts come and go. Few checkers
// run, so that fifteen processes cost little.
import { Generator } from '@hearsay/virtual'
import { changesOfHosts } from './host-changes.ts'
import { DEFAULT_LEASE_MS, type Episode, type Plan } from './plan.ts'

const CHANGES = Object.keys(changesOfHosts)
const FAULTS = ['split of hosts', 'split of hosts', 'blocked threads', 'pause', 'lossy network']
/** A blue/green deploy doubles the processes, so it needs a cluster of at most this size. */
const MOST_DOUBLED = 7

export function drawHostPlan(seed: number): Plan {
  const draws = new Generator(seed, 'host plan')
  const workers = drawWorkers(draws)
  const size = workers.reduce((sum, each) => sum + each)
  const episodeOf = (change: string): Episode =>
    change === 'blue/green' && size > MOST_DOUBLED
      ? { faults: ['split of hosts'] }
      : { change, faults: draws.chance(0.2) ? [draws.pick(FAULTS)] : [] }
  // The seeds take the changes in turn, so that a short run has each.
  const first = episodeOf(CHANGES[seed % CHANGES.length])
  const second = draws.pick([episodeOf(draws.pick(CHANGES)), { faults: ['split of hosts'] }])
  return {
    size,
    most: 2 * size + 3,
    workers,
    listsDeadHosts: draws.chance(0.4),
    minimum: 1,
    store: draws.pick(['default', 'named'] as const),
    leasesMs: draws.chance(0.15) ? [DEFAULT_LEASE_MS, 20_000] : [DEFAULT_LEASE_MS],
    roundTripMs: draws.pick([0, 0, 0, 10, 80]),
    dnsLagMs: draws.pick([0, 0, 0, 2_000, 10_000]),
    dnsOutageMs: 0,
    hasKey: false,
    hasWrongClocks: draws.chance(0.2),
    keeps: 'nothing',
    checkers: ['claimsOnce', 'singleton', 'progress', 'health'],
    episodes: size <= MOST_DOUBLED && draws.chance(0.5) ? [first, second] : [first],
  }
}

function drawWorkers(draws: Generator): number[] {
  const alike = (hosts: number, workers = 1): number[] => Array<number>(hosts).fill(workers)
  if (draws.chance(0.15)) return draws.pick([alike(draws.whole(11, 15)), alike(4, 3), alike(3, 5)])
  if (draws.chance(0.6)) return alike(draws.pick([2, 3, 3, 3, 3, 4, 4, 5, 5, 6, 7]))
  const uneven = alike(draws.whole(2, 4)).map(() => draws.whole(1, 3))
  return draws.pick([alike(2, 2), alike(3, 2), alike(3, 3), [8, 1], [1, 5, 1], uneven, uneven])
}
