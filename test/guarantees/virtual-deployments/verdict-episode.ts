import { Generator } from '@hearsay/virtual'
import { featureCheckers } from './checkers/all.ts'
import type { Plan } from './plan.ts'
import { stalls } from './stalls.ts'

/**
 * Every fifth seed ends with a one-sided verdict, and uses the options that change a protocol but
 * that no other seed has. A generator of its own keeps the rest of each plan as it is.
 */
export function withVerdictEpisode(seed: number, plan: Plan): Plan {
  if (seed % 5 !== 3 || plan.size < 2) return plan
  const draws = new Generator(seed, 'verdict episode')
  const features = Object.keys(featureCheckers).filter(() => draws.chance(0.5))
  // The checkers expect gossip to go on while an event loop is blocked, which needs the thread.
  const hasStalls = plan.episodes.some(({ faults }) => faults.some((fault) => fault in stalls))
  return {
    ...plan,
    thread: hasStalls || draws.chance(0.5),
    checkers: [...new Set([...plan.checkers, ...features, 'onDemandPresence', 'freeLocks'])],
    episodes: [...plan.episodes, { faults: ['one-sided verdict'] }],
  }
}
