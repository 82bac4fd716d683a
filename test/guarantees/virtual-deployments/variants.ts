// Varies a plan without changing its draws, so that a seed keeps its faults.
import type { Plan } from './plan.ts'

/** Every eighth seed lets each side of a split go on, so that the merging of sides stays tested. */
export function withMinimumOfOne(seed: number, plan: Plan): Plan {
  return seed % 8 === 7 && plan.minimum === 1 ? { ...plan, hasMinimumOfOne: true } : plan
}

/**
 * Mixes in processes of the last release: in an upgrade, in a rollback, or in turns. A restart
 * comes first, so that the two releases meet even if the plan has no other change.
 */
export function withLastRelease(seed: number, plan: Plan): Plan {
  const lastRelease = (['first', 'later', 'every second'] as const)[Math.floor(seed / 3) % 3]
  const deploy = plan.size > 7 ? [] : [{ change: 'one restart', faults: [] }]
  return { ...plan, lastRelease, episodes: [...deploy, ...plan.episodes] }
}
