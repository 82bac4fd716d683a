import { Draws, mutate } from './fuzz-mutations.ts'

/** Feeds damaged samples to a target's check. Returns the first input that makes it throw. */
export function fuzzTarget({ samples, check }, seed, rounds) {
  const draws = new Draws(seed)
  for (let round = 0; round < rounds; round++) {
    const bytes = Buffer.from(mutate(draws, draws.pick(samples), draws.pick(samples)))
    try {
      check(bytes)
    } catch (error) {
      return { error: String(error), bytes }
    }
  }
  return undefined
}
