import { Generator } from '@hearsay/virtual'
import type { Episode, Plan } from './plan.ts'

/**
 * Every tenth seed gets these episodes in place of its own: holders that exit with late listeners,
 * false verdicts with live links, and holders that are still joining. In a mix of faults the checkers
 * would not ask for what the manual promises here.
 *
 * The false verdicts come from a proxy, which counts as no fault, so
 * every checker is as strict as in a calm cluster.
 */
export function withHostEpisodes(seed: number, plan: Plan): Plan {
  if (seed % 10 !== 7) return plan
  const draws = new Generator(seed, 'host episodes')
  const besideExit = draws.pick([[], [], ['lossy network'], ['reset connections'], ['cut pair']])
  const episodes: Episode[] = [
    { change: 'late exit', faults: besideExit },
    { faults: ['gossip proxy restarts'] },
    { change: 'joining holder', faults: [] },
  ]
  const size = Math.max(2, plan.size)
  return {
    ...plan,
    size,
    most: Math.max(size, plan.most),
    checkers: [...new Set([...plan.checkers, 'lockedWrites'])],
    episodes: draws.sample(episodes, 2),
  }
}
