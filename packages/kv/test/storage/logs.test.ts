import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { encodeLog, lastLoggedBatch, lastRecordOf } from '../../src/storage/logs.ts'
import { openStorage } from '../../src/storage/open-storage.ts'
import { batchOf, temporaryDirectory } from './contents.ts'

// With the middle sizes, the first batch ends just before or after the end of a block.
test.for([10, 32_708, 32_720, 100_000])(
  'A log with a value of %i bytes is read and encoded as LevelDB writes it',
  { tags: 'slow' },
  async (bytes) => {
    const directory = temporaryDirectory()
    const path = join(directory, 'entries')
    await using storage = await openStorage(directory)
    await storage.write(batchOf({ a: 'v'.repeat(bytes) }))
    const name = readdirSync(path).find((each) => each.endsWith('.log'))
    const log = readFileSync(join(path, name))
    expect(encodeLog(lastRecordOf(log)).equals(log)).toBe(true)
    await storage.write({})
    expect(await lastLoggedBatch(path)).toBe(2)
  },
)
