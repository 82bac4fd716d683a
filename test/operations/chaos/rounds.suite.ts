// Real agents under random faults, in rounds. See test/guarantees/README.md.
import { it } from 'vitest'
import { IS_ALL } from '../../support/variants.ts'
import { firstSeed, runRound } from './round.ts'
import { drawShape } from './shape.ts'

const { ROUNDS = IS_ALL ? 3 : 1 } = process.env
const seeds = Array.from({ length: Number(ROUNDS) }, (_, round) => firstSeed + round)
if (!Number.isSafeInteger(seeds[0])) throw new Error('SEED and ROUNDS take whole numbers.')

it.for(seeds)(
  'real agents keep their guarantees under the random faults of SEED=%i',
  async (seed) => {
    await runRound(seed, drawShape(seed))
  },
)
