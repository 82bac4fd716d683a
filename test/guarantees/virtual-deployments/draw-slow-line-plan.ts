import { Generator } from '@hearsay/virtual'
import { leaseCheckers } from './checkers/all.ts'
import { drawPlan } from './draw-plan.ts'
import type { Episode, Plan, Store } from './plan.ts'

/**
 * Draws a deployment in which bulk data fills slow lines. That counts as no fault, so a lease that
 * is lost meanwhile is a violation.
 */
export function drawSlowLinePlan(seed: number, store: Store = 'default'): Plan {
  const draws = new Generator(seed, 'slow lines')
  const size = draws.pick([2, 2, 3, 3, 4])
  const later: Episode[] = [
    { faults: [] },
    { change: 'one restart', faults: [] },
    { faults: ['reset connections'] },
  ]
  return {
    ...drawPlan(seed),
    size,
    most: size,
    minimum: 1,
    store,
    thread: true,
    roundTripMs: draws.pick([10, 80, 300]),
    dnsOutageMs: 0,
    line: {
      kbitPerPeer: draws.pick([64, 64, 192, 2_000]),
      queueMs: draws.pick([20, 100]),
      every: draws.pick([1, 2, size]),
    },
    checkers: [...Object.keys(leaseCheckers), 'bulk', 'requests', 'health'],
    episodes: [{ faults: [] }, draws.pick(later)],
  }
}
