import type { Generator } from '@hearsay/virtual'
import type { World } from '../world/world.ts'

/** How long it lasts, in ms, and whom it strikes. */
export interface Strike {
  readonly forMs: number
  /** Whom it disturbs. Nobody may believe that one of the others failed. */
  readonly who: readonly string[]
  /** What else was drawn. */
  readonly how: Readonly<Record<string, number | string>>
}

/** Something that goes wrong, and is put right again. */
export interface Fault {
  /** It is between the members, not at one of them. */
  readonly isOfNetwork?: true
  /** Whom it strikes, and how. */
  draw(draws: Generator, members: readonly string[]): Pick<Strike, 'who' | 'how'>
  /** Does it, waits until it is over, and undoes it. */
  strike(world: World, strike: Strike, over: Promise<unknown>): Promise<void>
}

/** Most faults strike one member, and there is nothing more to say. */
export function drawOne(draws: Generator, members: readonly string[]): Pick<Strike, 'who' | 'how'> {
  return { who: [draws.pick(members)], how: {} }
}
