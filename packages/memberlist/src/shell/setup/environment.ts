import { randomInt } from 'node:crypto'
import { type Clock, globalClock } from '../../clock.ts'
import { Registry } from '../../core/index.ts'

/**
 * @internal A member's clock, randomness and shared memory, which tests and the toolkit replace.
 */
export interface MemberEnvironment {
  readonly clock: Clock
  /** Returns a whole number from 0 up to, but not including, `below`. */
  readonly randomInt: (below: number) => number
  /** Members with the same registry store equal records only once. */
  readonly registry: Registry
}

export const defaultMemberEnvironment: MemberEnvironment = {
  clock: globalClock,
  randomInt: (below) => randomInt(below),
  registry: new Registry(randomInt(2 ** 32)),
}
