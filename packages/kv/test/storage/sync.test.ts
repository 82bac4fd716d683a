import { ClassicLevel } from 'classic-level'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openStorage } from '../../src/storage/open-storage.ts'
import { batchOf, temporaryDirectory } from './contents.ts'

// Only a loss of power shows a missing sync, so this watches the two ways into LevelDB.
test.for([10, 100_000])(
  'A storage syncs a batch to disk when the batch holds a record of %i bytes',
  async (bytes) => {
    await using storage = await openStorage(temporaryDirectory())
    const { batch } = ClassicLevel.prototype
    const syncs = []
    const spy = vi.spyOn(ClassicLevel.prototype, 'batch').mockImplementation(function (...given) {
      const result = batch.apply(this, given)
      if (given.length > 0) syncs.push(given[1]?.sync)
      else {
        const write = result.write.bind(result)
        result.write = (options) => {
          syncs.push(options?.sync)
          return write(options)
        }
      }
      return result
    })
    onTestFinished(() => spy.mockRestore())
    await storage.write(batchOf({ key: 'v'.repeat(bytes) }))
    expect(syncs).toEqual([true])
  },
)
