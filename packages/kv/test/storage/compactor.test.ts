import { promises, readdirSync, statSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { afterEach, expect, test, vi } from 'vitest'
import { Compactor } from '../../src/storage/compactor.ts'
import { openStorage } from '../../src/storage/open-storage.ts'
import { batchOf, contents, temporaryDirectory } from './contents.ts'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

const values = { a: 'a'.repeat(3e6), b: 'b'.repeat(3e6), kept: 'value' }
const deletions = { a: 'tombstone', b: undefined }

/** Opens, writes, and returns the size of the files once every compaction has ended. */
async function bytesAfter(directory, batches, freeMiB = 100) {
  vi.spyOn(promises, 'statfs').mockResolvedValue({ bavail: freeMiB, bsize: 2 ** 20 })
  syncBuiltinESMExports()
  const afterWrite = vi.spyOn(Compactor.prototype, 'afterWrite')
  const storage = await openStorage(directory)
  for (const batch of batches) await storage.write(batchOf(batch))
  await Promise.all(afterWrite.mock.results.map(({ value }) => value))
  await storage.close()
  const path = join(directory, 'entries')
  return readdirSync(path).reduce((sum, name) => sum + statSync(join(path, name)).size, 0)
}

test('Deleting values frees their disk space, and keeps the other records', async () => {
  const directory = temporaryDirectory()
  expect(await bytesAfter(directory, [values, deletions])).toBeLessThan(1e5)
  await using storage = await openStorage(directory)
  expect(storage.damage).toBeUndefined()
  expect(await contents(storage)).toEqual({ a: 'tombstone', kept: 'value' })
})

test('A compaction waits until the disk has room for it, also across a restart', async () => {
  const directory = temporaryDirectory()
  expect(await bytesAfter(directory, [values, deletions], 1)).toBeGreaterThan(6e6)
  expect(await bytesAfter(directory, [{}])).toBeLessThan(1e5)
})

test('Overwrites and restarts of a store that keeps its size ask for no compaction', async () => {
  const directory = temporaryDirectory()
  const compactRange = vi.spyOn(ClassicLevel.prototype, 'compactRange')
  await bytesAfter(directory, [values, values])
  await bytesAfter(directory, [{}])
  expect(compactRange).not.toHaveBeenCalled()
})
