import { Generator } from '@hearsay/virtual'

/** What kind of cluster a round runs on. */
export interface Shape {
  readonly size: number
  readonly hasDisks: boolean
  /**
   * What `--join` lists: all the others, or only the first member. That seed either lists itself, or
   * has no `--join`.
   */
  readonly join: 'all' | 'seed' | 'bare-seed'
}

export const LARGE: Shape = { size: 5, hasDisks: true, join: 'all' }

const JOINS = ['all', 'seed', 'bare-seed'] as const
const SMALL_SIZES = [2, 3]

export const smallShapes: readonly Shape[] = SMALL_SIZES.flatMap((size) =>
  [false, true].flatMap((hasDisks) => JOINS.map((join) => ({ size, hasDisks, join }))),
)

/** Any three seeds in a row have two, three and five members. */
export function drawShape(seed: number): Shape {
  const shapes = smallShapes.filter(({ size }) => size === SMALL_SIZES[seed % 3])
  return shapes.length === 0 ? LARGE : new Generator(seed, 'shape').pick(shapes)
}

export function namesOf({ size }: Shape): string[] {
  return Array.from({ length: size }, (_, index) => `n${index + 1}`)
}

export function describeShape({ size, hasDisks, join }: Shape): string {
  return `${size} agents ${hasDisks ? 'with' : 'without'} disks, join: ${join}`
}
