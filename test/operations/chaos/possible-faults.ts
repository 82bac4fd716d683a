import type { FaultName } from './faults/all.ts'
import { LARGE, type Shape } from './shape.ts'

/** Whether a cluster of this shape can have that fault, and promises to survive it. */
export function canHave({ size, hasDisks, join }: Shape, fault: FaultName): boolean {
  if (['wipe', 'rollback', 'copies', 'full'].includes(fault)) return hasDisks
  // Nobody can find a seed that has moved.
  if (fault === 'move') return join === 'all'
  // A few members cannot tell which of their clocks is right.
  if (fault === 'clock') return size === LARGE.size
  // Restarting five in turn takes too long for a round.
  if (fault === 'rolling') return size < LARGE.size
  return fault !== 'bridge' || size > 2
}
