// Makes each file operation of an opening, a repair or a write fail in turn, or kills the process there.
// CI tries every few operations for three pairs of a situation and a fault. `--all` tries every one.
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { installDebian, run, temporaryFolder } from '../../support/index.ts'
import { IS_ALL } from '../../support/variants.ts'
import { mountVolume } from '../old-age/volume.ts'

const fixture = (name: string): string => join(import.meta.dirname, 'fixtures', name)
const situations = [
  'a first start',
  'a restart',
  'a start after a power failure',
  'a failed sync',
  'a flipped bit in the database',
  'a flipped bit in the log',
  'a broken header of the log',
]
/** An `error` fails one operation. An `outage` fails all later ones too, and `full` all later writes. */
const faults = ['error', 'outage', 'full', 'kill']
const all = situations.flatMap((situation) => faults.map((fault) => [situation, fault, 1]))
const quick = [
  ['a failed sync', 'outage', 1],
  ['a flipped bit in the database', 'full', 5],
  ['a broken header of the log', 'kill', 11],
]

async function runWithFaults(program: string, ...words: string[]) {
  const library = join(temporaryFolder(), 'failing-disk.so')
  const gcc = await installDebian('gcc')
  await run([gcc, '-shared', '-fPIC', '-o', library, fixture('failing-disk.c'), '-ldl'])
  const env = { LD_PRELOAD: library, UV_USE_IO_URING: '0' }
  return JSON.parse(
    await run([process.execPath, fixture(program), mountVolume(64), ...words], { env }),
  )
}

it.each(IS_ALL ? all : quick)(
  'a storage keeps every readable key through %s, wherever the fault "%s" strikes',
  async (...given) => {
    const result = await runWithFaults('sweep.mjs', ...given.map(String))
    expect(result.problems).toEqual([])
    expect(result.faults).toBeGreaterThan(5)
  },
  600_000,
)

it('a storage keeps exactly its acknowledged writes if syncs fail while it cleans its files', async () => {
  const { failedSyncs, refusals, damage, found, expected } =
    await runWithFaults('failing-syncs.mjs')
  expect({ damage, found }).toEqual({ damage: undefined, found: expected })
  expect(refusals).toBeGreaterThan(0)
  // The other failures have hit the cleaning.
  expect(failedSyncs).toBeGreaterThan(refusals)
})
