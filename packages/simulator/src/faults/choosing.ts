import type { Generator } from '@hearsay/virtual'
import type { Choice } from '../scenario.ts'
import type { SimulatedMember } from '../world/member.ts'
import type { World } from '../world/world.ts'

/**
 * Selects members from those that are running and have not left, and returns them in index order.
 */
export function choose(world: World, choice: Choice, draws: Generator): SimulatedMember[] {
  const candidates = world.members.filter((member) => member.isLive && !member.hasLeft)
  if (choice === 'all') return candidates
  if (!('draw' in choice) && !('share' in choice)) {
    const wanted = new Set(choice)
    return candidates.filter(({ index }) => wanted.has(index))
  }
  const count = 'draw' in choice ? choice.draw : Math.round(candidates.length * choice.share)
  const drawn = draws.sample(candidates, count)
  return drawn.sort((one, other) => one.index - other.index)
}

export function indicesOf(members: readonly SimulatedMember[]): number[] {
  return members.map(({ index }) => index)
}

/** Formats the names of up to six members for a report. */
export function namesOf(members: readonly SimulatedMember[]): string {
  const shown = members.slice(0, 6).map(({ name }) => name)
  const more = members.length - shown.length
  return shown.join(', ') + (more > 0 ? ` and ${more} more` : '')
}
