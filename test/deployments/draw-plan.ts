import { Generator } from '@hearsay/virtual'
import { changes } from './changes.ts'
import { faults } from './faults.ts'
import type { Episode, Plan } from './plan.ts'

const MOST_PROCESSES = 7

export function drawPlan(seed: number): Plan {
  const draws = new Generator(seed, 'plan')
  const size = draws.pick([1, 2, 2, 3, 3, 3, 3, 4, 5, 6, 7])
  const hasMinimum = size > 1 && draws.chance(0.4)
  const most = Math.min(MOST_PROCESSES, hasMinimum ? size + draws.whole(0, 1) : 2 * size + 1)
  const drawEpisode = (): Episode => {
    const change = draws.pick(Object.keys(changes))
    const fault = draws.pick(Object.keys(faults))
    return draws.pick([{ change }, { fault }, { change, fault }])
  }
  return {
    size,
    most,
    minimum: hasMinimum ? Math.floor(most / 2) + 1 : 1,
    dnsLagMs: draws.pick([0, 0, 2_000, 10_000]),
    dnsOutageMs: draws.chance(0.15) ? draws.pick([5_000, 20_000, 70_000]) : 0,
    hasKey: draws.chance(0.25),
    hasWrongClocks: draws.chance(0.3),
    keeps: draws.pick(['nothing', 'nothing', 'name', 'name and address'] as const),
    episodes: Array.from({ length: draws.whole(1, 3) }, drawEpisode),
  }
}
