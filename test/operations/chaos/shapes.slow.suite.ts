// One round for each kind of small cluster. See test/guarantees/README.md.
import { isDeepStrictEqual } from 'node:util'
import { it } from 'vitest'
import { firstSeed, runRound } from './round.ts'
import { describeShape, drawShape, smallShapes } from './shape.ts'

for (const shape of smallShapes) {
  it(`real agents keep their guarantees under random faults on ${describeShape(shape)}`, async () => {
    // The seed alone has to repeat the round.
    let seed = firstSeed
    while (!isDeepStrictEqual(drawShape(seed), shape)) seed++
    await runRound(seed, shape)
  })
}
