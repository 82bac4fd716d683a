import { Generator } from '@hearsay/virtual'
import type { Plan } from './plan.ts'

const LARGEST = 7

/**
 * Every fourth seed ends with a deploy of busy workers. The episode comes last, so that the seed
 * runs as it would without workers until then. Plans with `minimum` get none, because their
 * deploys may stop all jobs.
 */
export function withWorkerEpisode(seed: number, plan: Plan): Plan {
  if (seed % 4 !== 0 || plan.minimum > 1 || plan.size > LARGEST) return plan
  const draws = new Generator(seed, 'worker episode')
  const change = draws.pick(['rolling deploy', 'surge deploy'])
  const stops = draws.sample(['planned', 'unhandled', 'handled', 'leave'] as const, 4)
  return {
    ...plan,
    checkers: [...plan.checkers, 'worker'],
    episodes: [...plan.episodes, { change, faults: [], workerStops: stops }],
  }
}
