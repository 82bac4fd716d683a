// @module-tag slow
// @module-tag all-only
import { cpSync, existsSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { copyOf, OldDirectory, readWithLevelDb, start } from './old-directory.ts'

const key = fc.oneof(
  { weight: 9, arbitrary: fc.nat(60).map((n) => `e${'键/'.repeat(n % 4)}${n}`) },
  fc.nat(3).map((n) => `m${n}`),
)
/** The large values span several blocks of a log, and make LevelDB write tables in between. */
const length = fc.oneof({ weight: 12, arbitrary: fc.nat(300) }, fc.nat(70_000))
const value = fc
  .tuple(fc.string({ minLength: 1, maxLength: 90, size: 'max' }), length)
  .map(([text, bytes]) => ''.padEnd(bytes, text))
const batch = fc.dictionary(key, fc.option(value, { nil: undefined, freq: 3 }), { maxKeys: 12 })
const session = fc.record({
  batches: fc.array(batch, { maxLength: 12 }),
  compacts: fc.boolean(),
  compression: fc.boolean(),
})

test('The migration finds the same records as LevelDB, after random writes, compactions and crashes', async () => {
  const sessions = fc.array(session, { minLength: 1, maxLength: 7 })
  const property = fc.asyncProperty(sessions, fc.nat(), async (history, seed) => {
    const old = new OldDirectory()
    const earlier: string[] = []
    for (const { batches, ...options } of history) {
      await old.write(batches, options)
      earlier.push(join(copyOf(old.path), 'entries'))
    }
    expect(start(copyOf(old.path))).toEqual({ records: old.records })

    // A power failure tears the newest log, and loses the witness and the deletion of some files.
    const log = old.files('.log').at(-1)
    truncateSync(log, seed % (Number(statSync(log).size) + 1))
    rmSync(join(old.path, 'confirmed'))
    const folder = earlier[seed % earlier.length]
    for (const [index, name] of readdirSync(folder).entries()) {
      const path = join(old.entries, name)
      if ((seed >> index) & 1 && !existsSync(path)) cpSync(join(folder, name), path)
    }
    const records = await readWithLevelDb(old.path)
    expect(start(old.path)).toEqual({ records })
  })
  await fc.assert(property, { numRuns: 40, endOnFailure: true })
})
