import { Generator } from '@hearsay/virtual'
import type { Draw, Random } from '../../src/core/random.ts'

/** Draws that a test decides itself; the others come from the seed. */
export type Decisions = { readonly [Name in Draw]?: (below: number) => number }

export function seededRandom(seed: number, decisions: Decisions = {}): Random {
  const draws = new Generator(seed, 'core')
  return (draw, below) => decisions[draw]?.(below) ?? draws.below(below)
}
