// Draws the plans of `npm run deployments -- --coordinator`. In addition to the usual faults, the
// store is slow, loses answers, and runs statements after their callers gave up. Every third seed
// begins on the default store and moves to the coordinator in a deploy. Some seeds move back, also
// while links are cut for up to two minutes.
import { Generator } from '@hearsay/virtual'
import { changes } from './changes.ts'
import { leaseCheckers } from './checkers/all.ts'
import { coordinatorFaults } from './coordinator-faults.ts'
import { faults } from './faults.ts'
import { withHostEpisodes } from './host-episodes.ts'
import type { Episode, Plan } from './plan.ts'
import { withVerdictEpisode } from './verdict-episode.ts'
import { withWorkerEpisode } from './worker-episode.ts'

export function drawCoordinatorPlan(seed: number): Plan {
  const mixed = withWorkerEpisode(seed, withHostEpisodes(seed, drawMix(seed)))
  return withVerdictEpisode(seed, mixed)
}

function drawMix(seed: number): Plan {
  const draws = new Generator(seed, 'coordinator plan')
  const size = draws.pick([1, 2, 2, 3, 3, 3, 3, 4, 5])
  const hasMinimum = size > 1 && draws.chance(0.15)
  const most = size + (hasMinimum ? draws.whole(0, 1) : Math.min(size + 1, 3))
  const moves = seed % 3 === 0
  const ofStore = [...Object.keys(coordinatorFaults), 'coordinator outage']
  const drawFaults = (): string[] =>
    Array.from({ length: draws.pick([0, 1, 1, 1, 2, 2, 3]) }, () =>
      draws.pick(draws.chance(0.6) ? ofStore : Object.keys(faults)),
    )
  const drawEpisode = (): Episode => {
    const drawn = drawFaults()
    const change = draws.pick([...Object.keys(changes), 'exit', 'exit'])
    return draws.chance(drawn.length === 0 ? 0.9 : 0.4)
      ? { change, faults: drawn }
      : { faults: drawn }
  }
  // A generator of its own keeps the rest of each plan as it is.
  const cuts = new Generator(seed, 'cut links')
  const drawMove = (change: string): Episode => ({
    change,
    faults: [...drawFaults(), ...(cuts.chance(0.3) ? ['long cut of links'] : [])],
  })
  const [on, off] = ['move to a coordinator', 'move to the default store'].map(drawMove)
  return {
    size,
    most,
    minimum: hasMinimum ? Math.floor(most / 2) + 1 : 1,
    store: moves ? 'default' : 'named',
    leasesMs: draws.pick([[6_000], [8_000], [8_000], [8_000], [20_000], [6_000, 20_000]]),
    roundTripMs: draws.pick([0, 0, 0, 0, 10, 80, 300]),
    dnsLagMs: draws.pick([0, 0, 0, 2_000, 10_000]),
    dnsOutageMs: 0,
    hasKey: false,
    hasWrongClocks: draws.chance(0.3),
    keeps: draws.pick(['nothing', 'nothing', 'name', 'name and address'] as const),
    checkers: [
      ...Object.keys(leaseCheckers),
      ...(draws.chance(0.25) ? ['objects'] : []),
      ...(draws.chance(0.5) ? ['lockedWrites'] : []),
      'health',
    ],
    episodes: moves
      ? draws.pick([[on], [on], [on, drawEpisode()], [on, off], [on, off, on]])
      : Array.from({ length: draws.pick([1, 1, 2]) }, drawEpisode),
  }
}
