import type { Checker, Context } from './checker.ts'

/** A recovery begins only when a majority of the acceptors was really lost. */
export function recovery({ fleet, fail }: Context): Checker {
  fleet.on('recovery', ({ id }, isFounded) => {
    if (!isFounded) fail(`${id} recovers although too few processes were lost`)
  })
  return {}
}
